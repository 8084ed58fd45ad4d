using System.Collections.Immutable;
using Dynamo.Core.Access;
using Dynamo.Core.Measurement;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

internal static class AccessCodec
{
    public static EnforcementQuery ReadQuery(ref ByteReader from)
    {
        // The flag is always false.
        _ = from.Bool();
        return new();
    }

    public static void Write(ByteWriter to, ChangeGrants m)
    {
        to.List(m.Change.Grants, grant =>
        {
            to.Text(grant.Credential);
            to.Byte((byte)grant.Right);
            to.Text(grant.Name);
            to.Byte((byte)grant.Scope);
        });
        to.Optional(m.Change.DeniesByDefault, (_, denies) => to.Bool(denies));
        to.Bool(m.Change.IsRestore);
    }

    public static ChangeGrants ReadChange(ref ByteReader from) => new(new GrantChange(
        from.List(4, static (ref item) =>
            new Grant(item.Text(), item.OneOf<AccessRight>(), item.Text(), item.OneOf<GrantScope>())),
        from.Optional(static (ref denies) => denies.Bool()), from.Bool()));

    public static void Write(ByteWriter to, Enforcement m)
    {
        to.Fixed64(m.Hash);
        to.List(m.Warnings, to.Text);
    }

    public static void Write(ByteWriter to, AuditNote m)
    {
        to.Text(m.Command);
        to.Text(m.Outcome);
        to.List(m.Buckets, to.Text);
    }

    public static void Write(ByteWriter to, TopReport m)
    {
        foreach (var keys in new[] { m.Lists.Requests, m.Lists.Bytes, m.Lists.Sizes, m.Lists.Siblings }) Rows(keys, to.Key);
        foreach (var names in new[] { m.Lists.Buckets, m.Lists.Credentials, m.Lists.Refusals }) Rows(names, to.Text);

        void Rows<T>(ImmutableArray<Ranked<T>> rows, Action<T> write) => to.List(rows, row =>
        {
            write(row.Item);
            to.Count(row.Value);
        });
    }

    public static TopReport ReadTop(ref ByteReader from) => new(new TopLists(
        Keys(ref from), Keys(ref from), Keys(ref from), Keys(ref from), Names(ref from), Names(ref from), Names(ref from)));

    private static ImmutableArray<Ranked<StorageKey>> Keys(ref ByteReader from) =>
        from.List(4, static (ref row) => new Ranked<StorageKey>(row.Key(), row.Count()));

    private static ImmutableArray<Ranked<string>> Names(ref ByteReader from) =>
        from.List(2, static (ref row) => new Ranked<string>(row.Text(), row.Count()));
}
