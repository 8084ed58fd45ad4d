using Dynamo.Cli.Output;

namespace Dynamo.Cli.Shell;

/// <summary>The lines of a shell: typed at a terminal, with editing, completion and a history, or read from standard input.</summary>
internal sealed class ShellLines
{
    /// <summary>The name of the command that runs a shell.</summary>
    public const string Command = "shell";

    /// <summary>The name of the shell's own command that sets the bucket.</summary>
    public const string Use = "use";

    private const string Prompt = "dynamo> ";
    private const int MaxHistory = 1000;
    private static readonly string HistoryFile = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".dynamo_history");
    private readonly List<string> _history = [];
    private readonly LineEditor? _editor;
    private CancellationTokenSource? _running;

    public ShellLines(ShellCompletion completion)
    {
        // Unlike the console's own reader, this one honours a script's byte order mark.
        if (Console.IsInputRedirected) Console.SetIn(new StreamReader(Console.OpenStandardInput()));
        if (!IsTerminal) return;
        _editor = new LineEditor(Prompt, _history, completion.Of);
        LoadHistory();
        Console.CancelKeyPress += OnInterrupt;
        Console.Out.WriteLine(
            "Enter commands without 'dynamo'. 'help' lists them, 'use BUCKET' picks a bucket, Tab completes, 'exit' quits.");
    }

    public static bool IsTerminal => !Console.IsInputRedirected && !Console.IsOutputRedirected;

    /// <param name="bucket">Shown in the prompt; null: none was chosen.</param>
    /// <returns>Null: the input is at its end.</returns>
    public async Task<string?> NextAsync(string? bucket, CancellationToken cancellation)
    {
        // A read of standard input cannot be cancelled, and must not hold up Ctrl-C.
        if (_editor is null) return await Task.Run(Console.In.ReadLine, cancellation).WaitAsync(cancellation);
        _editor.Prompt = bucket is null ? Prompt : $"dynamo {TerminalText.Line(bucket)}> ";
        var line = _editor.Read();
        if (!string.IsNullOrWhiteSpace(line)) Remember(line);
        return line;
    }

    /// <summary>At a terminal, Ctrl-C ends the command that runs, and the shell goes on.</summary>
    public CancellationTokenSource Running(CancellationToken cancellation) => _running = CancellationTokenSource.CreateLinkedTokenSource(cancellation);

    private void OnInterrupt(object? sender, ConsoleCancelEventArgs pressed)
    {
        pressed.Cancel = true;
        try
        {
            _running?.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The command has just ended.
        }
    }

    // Without a home that can be written, the history lasts as long as the shell.
    private void LoadHistory()
    {
        try
        {
            _history.AddRange(File.ReadLines(HistoryFile).TakeLast(MaxHistory));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
        }
    }

    private void Remember(string line)
    {
        if (_history.Count > 0 && _history[^1] == line) return;
        _history.Add(line);
        try
        {
            File.AppendAllLines(HistoryFile, [line]);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
        }
    }
}
