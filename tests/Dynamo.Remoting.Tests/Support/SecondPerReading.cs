namespace Dynamo.Remoting.Tests.Support;

/// <summary>A clock on which a reload is always due.</summary>
internal sealed class SecondPerReading : TimeProvider
{
    private long _now;

    public override long GetTimestamp() => _now += TimestampFrequency;
}
