using Akka.Configuration;

namespace Dynamo.Remoting;

/// <summary>Reads settings that are on or off. Akka.NET's own reader does not say which setting is wrong.</summary>
internal static class Switches
{
    /// <param name="usual">The value when the setting is absent.</param>
    /// <exception cref="ConfigurationException">It is another word.</exception>
    public static bool IsOn(this Config config, string name, bool usual = false) => config.GetString(name, null) switch
    {
        null => usual,
        "on" or "true" or "yes" => true,
        "off" or "false" or "no" => false,
        var other => throw new ConfigurationException($"{name} is \"{other}\", must be on or off"),
    };
}
