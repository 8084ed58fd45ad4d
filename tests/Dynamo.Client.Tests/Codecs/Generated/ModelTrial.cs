using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Dynamo.Client.Typed;

namespace Dynamo.Client.Tests.Codecs.Generated;

/// <summary>What a codec did to a model.</summary>
internal enum Verdict
{
    Kept,

    /// <summary>Making the codec or a write threw, so nothing wrong was stored.</summary>
    Refused,

    /// <summary>A write succeeded, and its read threw.</summary>
    Unreadable,

    /// <summary>Nothing threw, and the state was wrong.</summary>
    Lost,
}

/// <param name="Verdict">What the codec did.</param>
/// <param name="Detail">The exception, or the expected and the actual state.</param>
internal sealed record Outcome(Verdict Verdict, string Detail = "");

/// <summary>Runs one compiled model through the document codec. The model prints its own state, so no codec judges itself.</summary>
internal sealed class ModelTrial
{
    private readonly Type _type;
    private readonly JsonSerializerOptions _options;
    private readonly string _blankState;
    private readonly string _firstState;
    private readonly string _secondState;

    public ModelTrial(GeneratedModel model, Assembly assembly)
    {
        _type = assembly.GetType(model.Name, throwOnError: true)!;
        _options = model.NewOptions();
        _options.TypeInfoResolver = model.HasContext
            ? (IJsonTypeInfoResolver)assembly.GetType(ModelCompiler.Context)!.GetProperty("Default")!.GetValue(null)!
            : JsonSerializerOptions.Default.TypeInfoResolver;
        _options.MakeReadOnly();

        var control = NewValue();
        _blankState = StateOf(Call(_type, "Blank", null)!);
        _firstState = StateOf(control);
        Call(_type, "Change", control, 2);
        _secondState = StateOf(control);
    }

    /// <summary>Writes the model, reads it, changes it through its own method, writes it and reads it again.</summary>
    public Outcome Run()
    {
        var value = NewValue();
        var verdictIfThrown = Verdict.Refused;
        try
        {
            var codec = MakeCodec(_options);
            var first = Encode(codec, value);
            verdictIfThrown = Verdict.Unreadable;
            var read = Decode(codec, first);
            verdictIfThrown = Verdict.Lost;
            if (LossIn(read, _firstState) is { } loss) return loss;
            Call(_type, "Change", read, 2);

            verdictIfThrown = Verdict.Refused;
            var second = Encode(codec, read);
            verdictIfThrown = Verdict.Unreadable;
            return LossIn(Decode(codec, second), _secondState) ?? new Outcome(Verdict.Kept);
        }
        catch (Exception e)
        {
            return new Outcome(verdictIfThrown, $"{e.GetType().Name}: {e.Message}");
        }
    }

    /// <summary>Reads and rewrites a document that a codec of 0.14.0 has written, after the upgrade step.</summary>
    /// <param name="document">The stored JSON.</param>
    /// <param name="state">The state that this codec has read from it.</param>
    /// <param name="keepsNames">The codec was Json, which writes the members' own names.</param>
    public Outcome Upgrade(byte[] document, string state, bool keepsNames)
    {
        Call(_type, "Reset", null);
        var options = new JsonSerializerOptions(_options) { PropertyNamingPolicy = keepsNames ? new DeclaredNames() : null };
        var verdictIfThrown = Verdict.Refused;
        try
        {
            var codec = MakeCodec(options);
            verdictIfThrown = Verdict.Unreadable;
            var read = Decode(codec, document);
            if (LossIn(read, state) is { } loss) return loss;
            verdictIfThrown = Verdict.Refused;
            var missing = NamesIn(document).Except(NamesIn(Encode(codec, read))).FirstOrDefault();
            return missing is null ? new Outcome(Verdict.Kept) : new Outcome(Verdict.Lost, $"the field {missing} is gone");
        }
        catch (Exception e)
        {
            return new Outcome(verdictIfThrown, $"{e.GetType().Name}: {e.Message}");
        }
    }

    private static IEnumerable<string> NamesIn(ReadOnlyMemory<byte> document) =>
        JsonElement.Parse(document.Span).EnumerateObject().Select(field => field.Name);

    private static object? Call(Type type, string method, object? target, params object[] arguments) =>
        type.GetMethod(method)!.Invoke(target, BindingFlags.DoNotWrapExceptions, null, arguments, null);

    private static ReadOnlyMemory<byte> Encode(object codec, object value) =>
        (ReadOnlyMemory<byte>)Call(codec.GetType(), "Encode", codec, value)!;

    private static object Decode(object codec, ReadOnlyMemory<byte> document) =>
        Call(codec.GetType(), "Decode", codec, document)!;

    private object MakeCodec(JsonSerializerOptions options) => typeof(DynamoCodec)
        .GetMethod(nameof(DynamoCodec.Document), [typeof(JsonSerializerOptions)])!
        .MakeGenericMethod(_type)
        .Invoke(null, BindingFlags.DoNotWrapExceptions, null, [options], null)!;

    private object NewValue()
    {
        Call(_type, "Reset", null);
        var value = Call(_type, "Create", null)!;
        Call(_type, "Change", value, 1);
        return value;
    }

    private string StateOf(object value) => (string)Call(_type, "State", value)!;

    private Outcome? LossIn(object read, string expected)
    {
        var actual = StateOf(read);
        if (actual != expected) return new Outcome(Verdict.Lost, $"{expected} became {actual}");
        var blank = StateOf(Call(_type, "Blank", null)!);
        return blank == _blankState ? null : new Outcome(Verdict.Lost, $"a new model now starts as {blank}");
    }
}
