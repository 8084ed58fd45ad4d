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
/// <param name="Document">The bytes of the first write, if the model was kept.</param>
internal sealed record Outcome(Verdict Verdict, string Detail = "", ReadOnlyMemory<byte> Document = default);

/// <summary>Runs one compiled model through codecs. The model prints its own state, so no codec judges itself.</summary>
internal sealed class ModelTrial
{
    private readonly GeneratedModel _model;
    private readonly Assembly _assembly;
    private readonly Type _type;
    private readonly JsonSerializerOptions _options;
    private readonly string _blankState;
    private readonly string _firstState;
    private readonly string _secondState;

    public ModelTrial(GeneratedModel model, Assembly assembly)
    {
        _model = model;
        _assembly = assembly;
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

    public Func<object> Document => () => MakeCodec(typeof(DynamoCodec), "Document", _options, typeof(JsonSerializerOptions));

    /// <summary>The model's old codec, WebJson or Json.</summary>
    /// <param name="commit">The release; null for today's code.</param>
    public Func<object> OldCodec(string? commit) => () =>
    {
        var codecs = commit is null
            ? typeof(DynamoCodec)
            : _assembly.GetType($"{ModelCompiler.NamespaceOf(commit)}.DynamoCodec")!;
        return MakeCodec(codecs, _model.UsesWebJson ? "WebJson" : "Json", _options.GetTypeInfo(_type), typeof(JsonTypeInfo<>));
    };

    /// <summary>Writes the model, reads it, changes it through its own method, writes it and reads it again.</summary>
    public Outcome Run(Func<object> makeCodec)
    {
        var value = NewValue();
        var verdictIfThrown = Verdict.Refused;
        try
        {
            var codec = makeCodec();
            var first = Encode(codec, value);
            verdictIfThrown = Verdict.Unreadable;
            var read = Decode(codec, first);
            verdictIfThrown = Verdict.Lost;
            if (LossIn(read, _firstState) is { } loss) return loss;
            Call(_type, "Change", read, 2);

            verdictIfThrown = Verdict.Refused;
            var second = Encode(codec, read);
            verdictIfThrown = Verdict.Unreadable;
            return LossIn(Decode(codec, second), _secondState) ?? new Outcome(Verdict.Kept, Document: first);
        }
        catch (Exception e)
        {
            return new Outcome(verdictIfThrown, $"{e.GetType().Name}: {e.Message}");
        }
    }

    /// <summary>Reads the document that another codec has written.</summary>
    public Outcome Read(Func<object> makeCodec, ReadOnlyMemory<byte> document)
    {
        Call(_type, "Reset", null);
        var verdictIfThrown = Verdict.Refused;
        try
        {
            var codec = makeCodec();
            verdictIfThrown = Verdict.Unreadable;
            return LossIn(Decode(codec, document), _firstState) ?? new Outcome(Verdict.Kept);
        }
        catch (Exception e)
        {
            return new Outcome(verdictIfThrown, $"{e.GetType().Name}: {e.Message}");
        }
    }

    private static object? Call(Type type, string method, object? target, params object[] arguments) =>
        type.GetMethod(method)!.Invoke(target, BindingFlags.DoNotWrapExceptions, null, arguments, null);

    private static ReadOnlyMemory<byte> Encode(object codec, object value) =>
        (ReadOnlyMemory<byte>)Call(codec.GetType(), "Encode", codec, value)!;

    private static object Decode(object codec, ReadOnlyMemory<byte> document) =>
        Call(codec.GetType(), "Decode", codec, document)!;

    private object MakeCodec(Type codecs, string name, object argument, Type parameter) => codecs.GetMethods()
        .Where(method => method.Name == name)
        .Single(method => method.GetParameters() is [var only] && only.ParameterType.Name == parameter.Name)
        .MakeGenericMethod(_type)
        .Invoke(null, BindingFlags.DoNotWrapExceptions, null, [argument], null)!;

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
