namespace Dynamo.Client.Admin;

/// <summary>Runs a command that cannot take effect at once. If it fails midway, the error names the steps that are done.</summary>
internal sealed class CommandSteps
{
    private const int MaxNamed = 10;

    private readonly List<string> _done = [];

    public bool HasEffect => _done.Count > 0;

    /// <exception cref="DynamoUnavailableException">Replaces any failure after a step, since a refusal means "no effect".</exception>
    public static async Task<T> RunAsync<T>(Func<CommandSteps, Task<T>> command)
    {
        var steps = new CommandSteps();
        try
        {
            return await command(steps).ConfigureAwait(false);
        }
        catch (DynamoException e) when (steps.HasEffect)
        {
            throw new DynamoUnavailableException(steps.Explain(e))
            {
                MayHaveTakenEffect = true,
                IsTimeout = e is DynamoUnavailableException { IsTimeout: true },
            };
        }
    }

    public void Done(string step) => _done.Add(step);

    public string Explain(Exception failure) => $"{failure.Message}; already in effect: {string.Join(", ", _done.Take(MaxNamed))}"
        + (_done.Count > MaxNamed ? $" and {_done.Count - MaxNamed} more" : "");
}
