using System.Text.Json;

namespace Dynamo.Cli.Output;

/// <summary>A key and its sort key, if any, as the user typed them.</summary>
internal sealed record KeyName(string Key, string? Sort)
{
    public void Write(Utf8JsonWriter json)
    {
        json.WriteString("key", Key);
        if (Sort is not null) json.WriteString("sort", Sort);
    }

    public override string ToString() => Sort is null ? Key : $"{Key}[{Sort}]";
}
