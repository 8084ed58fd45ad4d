using NodaTime;
using NodaTime.TimeZones;

namespace Dynamo.Cli.Options;

/// <summary>
/// A time zone from Noda Time's copy of the IANA database, so every machine computes the same sort keys.
/// <see cref="TimeZoneInfo"/> misses the gaps of some zones, and without ICU it knows no IANA names on Windows.
/// </summary>
internal sealed class ZoneRules(DateTimeZone zone)
{
    /// <param name="name">An offset, an IANA or Windows name in any case, or another name that the system has.</param>
    /// <returns>Null: there is no such zone.</returns>
    public static ZoneRules? Named(string name)
    {
        if (DateTimeOffset.TryParseExact($"2000 {name}", ["yyyy zzz", "yyyy zz"], null, default, out var time))
            return new(DateTimeZone.ForOffset(Offset.FromTimeSpan(time.Offset)));
        var database = TzdbDateTimeZoneSource.Default;
        var id = database.GetIds().FirstOrDefault(IsName)
            ?? database.WindowsToTzdbIds.FirstOrDefault(windows => IsName(windows.Key)).Value;
        if (id is not null) return new(database.ForId(id));
        return TimeZoneInfo.TryFindSystemTimeZoneById(name, out var own) ? new(BclDateTimeZone.FromTimeZoneInfo(own)) : null;

        bool IsName(string known) => known.Equals(name, StringComparison.OrdinalIgnoreCase);
    }

    public bool Repeats(DateTime local) => Map(local).Count > 1;

    /// <returns>The later instant if the zone repeats the time; null: the zone skips it.</returns>
    public DateTimeOffset? InstantOf(DateTime local)
    {
        if (Map(local) is not { Count: > 0, LateInterval.WallOffset: var offset }) return null;
        // Placeholders such as 9999-12-31 23:59 may be out of range in UTC.
        return new DateTimeOffset(Math.Clamp(local.Ticks - offset.Ticks, 0, DateTime.MaxValue.Ticks), TimeSpan.Zero);
    }

    private ZoneLocalMapping Map(DateTime local) => zone.MapLocal(LocalDateTime.FromDateTime(local));
}
