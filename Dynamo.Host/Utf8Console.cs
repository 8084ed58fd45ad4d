using System.Text;

namespace Dynamo.Host;

/// <summary>Makes the standard streams UTF-8 on Windows, whose default code pages lack most letters. The CLI compiles this file too.</summary>
internal sealed class Utf8Console : IDisposable
{
    public static readonly Encoding Encoding = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);

    // The code page belongs to the console, which outlives this process.
    private readonly Encoding? _former;

    public Utf8Console()
    {
        if (!OperatingSystem.IsWindows()) return;
        if (!Console.IsOutputRedirected) (_former, Console.OutputEncoding) = (Console.OutputEncoding, Encoding);
        else Console.SetOut(WriterOf(Console.OpenStandardOutput()));
        if (Console.IsErrorRedirected) Console.SetError(WriterOf(Console.OpenStandardError()));
        if (Console.IsInputRedirected) Console.SetIn(new StreamReader(Console.OpenStandardInput(), Encoding));
    }

    public void Dispose()
    {
        if (_former is not null) Console.OutputEncoding = _former;
    }

    private static StreamWriter WriterOf(Stream stream) => new(stream, Encoding) { AutoFlush = true };
}
