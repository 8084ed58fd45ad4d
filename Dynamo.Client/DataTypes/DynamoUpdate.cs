using System.Collections.Immutable;
using Dynamo.Core.DataTypes;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Client.DataTypes;

/// <summary>
/// An update of a value of one of the data types, for <see cref="DynamoClient.ApplyAsync"/>. The coordinator applies it to what R replicas hold, so the
/// key need not be read first, and concurrent updates merge without siblings.
/// </summary>
public sealed class DynamoUpdate
{
    private DynamoUpdate(DataOperation operation) => Operation = operation;

    internal DataOperation Operation { get; }

    internal bool KeepsExpiry { get; private init; }

    internal PutTerms Terms => new(Operation: Operation) { Expiry = KeepsExpiry ? ExpiryRule.Keep : ExpiryRule.Set };

    /// <summary>
    /// The same update, but an existing value keeps its expiry. The TTL of the request or bucket applies only if the
    /// update creates the value.
    /// </summary>
    public DynamoUpdate KeepTtl() => new(Operation) { KeepsExpiry = true };

    /// <summary>Adds to a counter.</summary>
    /// <param name="by">May be negative.</param>
    public static DynamoUpdate Increment(long by = 1) => new(new DataOperation.Add(by));

    /// <summary>Adds elements to a set, as UTF-8 text.</summary>
    public static DynamoUpdate Add(params ReadOnlySpan<string> elements) => new(new DataOperation.Change(Of(elements), []));

    /// <summary>Removes elements from a set, as UTF-8 text. A concurrent addition stays.</summary>
    public static DynamoUpdate Remove(params ReadOnlySpan<string> elements) => new(new DataOperation.Change([], Of(elements)));

    /// <summary>Changes a set of any bytes: removes elements, then adds others. They are copied.</summary>
    public static DynamoUpdate Change(IEnumerable<ReadOnlyMemory<byte>> adds, IEnumerable<ReadOnlyMemory<byte>> removes) =>
        new(new DataOperation.Change([.. adds.Select(CopyOf)], [.. removes.Select(CopyOf)]));

    /// <summary>Writes a register. The bytes are copied.</summary>
    public static DynamoUpdate Assign(ReadOnlyMemory<byte> value) => new(new DataOperation.Assign(value.ToArray()));

    /// <summary>Writes a register, as UTF-8 text.</summary>
    public static DynamoUpdate Assign(string text) => new(new DataOperation.Assign(ByteString.Of(text).Bytes));

    /// <summary>Switches a flag.</summary>
    public static DynamoUpdate Switch(bool isOn) => new(new DataOperation.Switch(isOn));

    /// <summary>Changes a map: removes fields, then updates others.</summary>
    /// <param name="updates">By the field's name. The type of an update is the type of its field.</param>
    /// <param name="removes">The fields to remove. A concurrent update stays.</param>
    /// <exception cref="ArgumentException">
    /// A field has no name, update or type, an update is one of a map (maps do not nest), or a field is updated twice.
    /// </exception>
    public static DynamoUpdate Map(IEnumerable<KeyValuePair<string, DynamoUpdate>> updates, IEnumerable<DynamoField>? removes = null)
    {
        ArgumentNullException.ThrowIfNull(updates);
        var fields = ImmutableArray.CreateBuilder<FieldUpdate>();
        var known = new HashSet<Field>();
        foreach (var (name, update) in updates)
        {
            if (name is null) throw new ArgumentException("a field's name is null", nameof(updates));
            if (update is null) throw new ArgumentException($"the update of the field {name} is null", nameof(updates));
            if (update.Operation.Kind == DataKind.Map) throw new ArgumentException($"the field {name} cannot be a map: maps do not nest", nameof(updates));
            if (update.KeepsExpiry)
                throw new ArgumentException($"the field {name} has no TTL: call KeepTtl on the map", nameof(updates));
            var field = new Field(name, update.Operation.Kind);
            // The second would count as a repeat of the first.
            if (!known.Add(field)) throw new ArgumentException($"the field {name} is updated twice", nameof(updates));
            fields.Add(new FieldUpdate(field, update.Operation));
        }
        return new DynamoUpdate(new DataOperation.Fields(fields.ToImmutable(), [.. (removes ?? []).Select(Checked)]));

        Field Checked(DynamoField removed)
        {
            if (removed.Name is null) throw new ArgumentException("a field's name is null", nameof(removes));
            if (!Enum.IsDefined(removed.Type))
                throw new ArgumentException($"the field {removed.Name} has the unknown type {removed.Type}", nameof(removes));
            return new Field(removed.Name, (DataKind)removed.Type);
        }
    }

    private static ByteString CopyOf(ReadOnlyMemory<byte> element) => new(element.ToArray());

    private static ImmutableArray<ByteString> Of(ReadOnlySpan<string> texts)
    {
        var elements = ImmutableArray.CreateBuilder<ByteString>(texts.Length);
        foreach (var text in texts) elements.Add(ByteString.Of(text));
        return elements.MoveToImmutable();
    }
}
