namespace Dynamo.Hosting.Hocon;

/// <summary>
/// Merges duplicate keys and resolves substitutions by the HOCON specification. Evaluation is lazy, so an overridden
/// value is never resolved. A substitution that leads back to its own field sees that field's earlier definitions.
/// </summary>
internal sealed class HoconResolver(Section root, Func<string, string?> environment)
{
    private const int MaxChain = 200;
    private readonly Dictionary<HoconNode, HoconNode?> _values = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<Section, OrderedDictionary<string, Field>> _fields = new(ReferenceEqualityComparer.Instance);
    private int _chain;

    // Substitutions can expand exponentially. Counts characters, items and fields.
    private long _budget = 2_000_000;

    /// <summary>The paths that substitutions have read.</summary>
    public HashSet<string> Variables { get; } = [];

    public Section Resolve() => (Section)Expand(root, depth: 0)!;

    private HoconNode? Expand(HoconNode? value, int depth)
    {
        if (value is null) return null;
        if (depth > HoconParser.MaxDepth) throw value.Origin.Error("this value refers to itself, or is nested too deep");
        Charge(value, 10 + SizeOf(value));
        if (value is Sequence list)
            return list with { Items = [.. list.Items.Select(i => Expand(Evaluate(i), depth + 1)).OfType<HoconNode>()] };
        if (value is not Section section) return value;
        var fields = new List<(string, HoconNode)>();
        foreach (var (key, field) in FieldsOf(section))
            if (Expand(Evaluate(field), depth + 1) is { } child) fields.Add((key, child));
        return section with { Fields = fields };
    }

    // The last definition wins, except that consecutive sections merge.
    private HoconNode? Evaluate(Field field)
    {
        var visible = field.Visible;
        if (field.Values.TryGetValue(visible, out var known)) return known;
        var layers = new Stack<HoconNode>();
        while (field.Visible > 0)
        {
            if (Evaluate(field.Definitions[--field.Visible]) is not { } value) continue;
            if (value is Section || layers.Count == 0) layers.Push(value);
            if (value is not Section) break;
        }
        field.Visible = visible;
        return field.Values[visible] = Join([.. layers]);
    }

    /// <returns>A scalar, or a sequence or section whose children are not evaluated yet. Null: undefined.</returns>
    private HoconNode? Evaluate(HoconNode node)
    {
        if (node is not (Substitution or Concatenation)) return node;
        if (_values.TryGetValue(node, out var known)) return known;
        if (++_chain > MaxChain) throw node.Origin.Error("too many substitutions depend on each other");
        var value = node is Concatenation all
            ? Join([.. all.Parts.Select(Evaluate).OfType<HoconNode>()]) : LookUp((Substitution)node);
        _chain--;
        // If a copy of the node's section led here, the original was evaluated meanwhile, and its value stands.
        _values.TryAdd(node, value);
        return _values[node];
    }

    private HoconNode? LookUp(Substitution wanted)
    {
        var isCycle = false;
        foreach (var path in (string[][])[[.. wanted.Scope, .. wanted.Path], wanted.Path])
        {
            HoconNode? value = root;
            foreach (var key in path)
            {
                var field = value is Section section ? FieldsOf(section).GetValueOrDefault(key) : null;
                isCycle |= field?.Visible < field?.Definitions.Length;
                value = field is null ? null : Evaluate(field);
            }
            if (value is null) continue;
            Variables.Add(string.Join('.', path));
            return value is Section ? value : value with { Origin = wanted.Origin };
        }
        if (environment(wanted.Name) is { } text) return new Scalar(wanted.Origin, text);
        return wanted.IsOptional ? null : throw wanted.Origin.Error(
            $"${{{wanted.Name}}} {(isCycle ? "refers to itself" : "is neither a setting nor an environment variable")}");
    }

    private HoconNode? Join(HoconNode[] parts)
    {
        var values = Array.FindAll(parts, part => part is not Scalar { IsSpace: true });
        if (values is not [var first, ..]) return null;
        if (parts.Length == 1) return first;
        if (Array.Find(values, value => value.GetType() != first.GetType()) is { } other)
            throw other.Origin.Error("cannot concatenate values of different types (string, list, object)");
        Charge(first, parts.Sum(SizeOf));
        return first switch
        {
            Section => new Section(first.Origin, [.. values.SelectMany(value => ((Section)value).Fields)]),
            Sequence => new Sequence(first.Origin, [.. values.SelectMany(value => ((Sequence)value).Items)]),
            _ => new Scalar(first.Origin, string.Concat(parts.Select(part => ((Scalar)part).Text))),
        };
    }

    private OrderedDictionary<string, Field> FieldsOf(Section section) =>
        _fields.GetValueOrDefault(section) ?? (_fields[section] = new(section.Fields.GroupBy(
            field => field.Key, field => field.Value, (key, all) => KeyValuePair.Create(key, new Field([.. all])))));

    private void Charge(HoconNode node, long size)
    {
        if ((_budget -= size) < 0) throw node.Origin.Error("the configuration expands to more than 2 million characters");
    }

    private static long SizeOf(HoconNode value) =>
        (value as Scalar)?.Text.Length ?? (value as Sequence)?.Items.Count ?? ((Section)value).Fields.Sum(f => 1L + f.Key.Length);

    private sealed class Field(HoconNode[] definitions)
    {
        public HoconNode[] Definitions { get; } = definitions;

        /// <summary>While one definition is evaluated, lookups see only the definitions before it.</summary>
        public int Visible { get; set; } = definitions.Length;

        /// <summary>Results, by <see cref="Visible"/>.</summary>
        public Dictionary<int, HoconNode?> Values { get; } = [];
    }
}
