namespace Dynamo.Actors.Background;

/// <summary>Ends the pauses of transfers, which were computed for a lower rate.</summary>
internal sealed record MoveRateRaised;
