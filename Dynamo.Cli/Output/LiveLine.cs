namespace Dynamo.Cli.Output;

/// <summary>A line on standard error that is written anew each second until it is disposed; none if that is no terminal. The result can be piped meanwhile.</summary>
internal sealed class LiveLine : IAsyncDisposable
{
    private static readonly string ClearLine = Console.IsErrorRedirected ? "" : "\r\e[K";
    private readonly CancellationTokenSource _over = new();
    private readonly Task _showing;

    /// <param name="text">Called once a second.</param>
    /// <param name="logs">Without a terminal, print a line every ten seconds.</param>
    public LiveLine(Func<string> text, bool logs = false) =>
        _showing = Console.IsErrorRedirected && !logs ? Task.CompletedTask : ShowAsync(text);

    /// <summary>Prints a message on standard error, in place of a live line if there is one.</summary>
    public static void Warn(string message) =>
        Console.Error.WriteLine($"{ClearLine}dynamo: {TerminalText.Line(message)}");

    public async ValueTask DisposeAsync()
    {
        await _over.CancelAsync();
        await _showing;
        _over.Dispose();
    }

    private async Task ShowAsync(Func<string> text)
    {
        var (seconds, end) = Console.IsErrorRedirected ? (10, Environment.NewLine) : (1, "");
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(seconds));
        try
        {
            while (await timer.WaitForNextTickAsync(_over.Token)) await Console.Error.WriteAsync(ClearLine + text() + end);
        }
        catch (OperationCanceledException)
        {
            await Console.Error.WriteAsync(ClearLine);
        }
    }
}
