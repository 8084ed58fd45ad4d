using Dynamo.Core.Links;

namespace Dynamo.Actors.Settings;

/// <summary>The section dynamo.links.</summary>
internal sealed record LinkSettings(
    TimeSpan Interval, TimeSpan Timeout, TimeSpan CompareInterval, long JournalBytes, long WindowBytes, long Rate)
{
    internal static LinkSettings Read(SettingsReader links) => new(
        links.Duration("interval", TimeSpan.FromMilliseconds(10), TimeSpan.FromMinutes(1)),
        links.Duration("timeout", TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(10)),
        links.Duration("compare-interval", TimeSpan.FromMilliseconds(100), TimeSpan.FromDays(1)),
        links.LongSize("journal-bytes", 1, 1L << 40),
        links.LongSize("window-bytes", SendWindow.MinBytes, 1L << 30),
        links.LongSize("rate", 16 << 10, 1L << 40));
}
