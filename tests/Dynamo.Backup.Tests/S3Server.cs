using System.Diagnostics;
using System.Text.RegularExpressions;
using Dynamo.Tests.Support;

namespace Dynamo.Backup.Tests;

/// <summary>An S3 server (rclone's) in a process of its own, which ends with the tests. The SDK finds it by the environment of the tests' process.</summary>
public sealed partial class S3Server : IDisposable
{
    public const string Bucket = "store";
    private const string Key = "key";
    private const string Secret = "secret";

    // The shell ends the server when its own input ends: with the tests, however they end.
    private const string Script = """rclone serve s3 --addr 127.0.0.1:0 --auth-key "$1" "$2" & read -r _; kill $!; wait""";
    private readonly TempFolder _buckets = new();
    private readonly Process? _shell;

    public S3Server()
    {
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        if (WhyNot is not null) return;
        Directory.CreateDirectory(Path.Combine(_buckets.Path, Bucket));
        _shell = Process.Start(new ProcessStartInfo("sh", ["-c", Script, "sh", $"{Key},{Secret}", _buckets.Path]) { RedirectStandardInput = true, RedirectStandardError = true })!;
        Environment.SetEnvironmentVariable("AWS_ENDPOINT_URL", AddressIn(_shell.StandardError));
        Environment.SetEnvironmentVariable("AWS_ACCESS_KEY_ID", Key);
        Environment.SetEnvironmentVariable("AWS_SECRET_ACCESS_KEY", Secret);
    }

    /// <summary>The reason why there is none; null: there is one.</summary>
    public static string? WhyNot { get; } =
        OperatingSystem.IsWindows() ? "requires a POSIX shell to run rclone"
        : Installed.Find("rclone") is not null ? null : "rclone, from 1.65 on, is not installed (conda-forge: micromamba install rclone)";

    public void Dispose()
    {
        if (_shell is not null)
        {
            _shell.StandardInput.Close();
            _shell.WaitForExit();
            _shell.Dispose();
        }
        _buckets.Dispose();
    }

    private static string AddressIn(StreamReader output)
    {
        var said = new List<string>();
        while (output.ReadLine() is { } line)
        {
            if (Address().Match(line) is { Success: true, Value: var address }) return address;
            said.Add(line);
        }
        throw new InvalidOperationException($"rclone did not start: {string.Join(' ', said)}");
    }

    [GeneratedRegex(@"http://127\.0\.0\.1:\d+")]
    private static partial Regex Address();
}

/// <summary>A test that is skipped, with the reason, where there is no S3 server.</summary>
public sealed class S3FactAttribute : FactAttribute
{
    public S3FactAttribute() => Skip = S3Server.WhyNot;
}
