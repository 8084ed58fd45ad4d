using System.ComponentModel;
using System.Reflection;
using System.Runtime.CompilerServices;
using Dynamo.Client.Typed;
using Dynamo.Core.Errors;
using Dynamo.Storage;

namespace Dynamo.Hosting.Tests;

/// <summary>
/// Guards the types of Dynamo.Core and its neighbours that the libraries for users expose, and checks that IntelliSense
/// hides their other types.
/// </summary>
public sealed class ExposedApiTests
{
    private const string Hide = "[EditorBrowsable(EditorBrowsableState.Never)]";

    private static readonly string ListPath = InRepository("tests/Versions/ExposedAPI.txt");

    private static readonly Assembly[] Libraries =
    [
        .. Directory.GetDirectories(InRepository(""), "Dynamo.*")
            .Where(folder => File.Exists(Path.Combine(folder, "PublicAPI.Shipped.txt")))
            .Select(folder => Assembly.Load(Path.GetFileName(folder))),
    ];

    private static readonly Assembly[] InnerLibraries =
    [
        .. new[] { "Dynamo.Actors", "Dynamo.Core", "Dynamo.Protocol", "Dynamo.Remoting", "Dynamo.Storage" }
            .Select(Assembly.Load),
    ];

    private static readonly Type[] InnerTypes = [.. InnerLibraries.SelectMany(library => library.ExportedTypes)];

    [Fact]
    public void The_exposed_types_have_exactly_the_listed_members()
    {
        var exposed = ExposedApi.Of(Libraries, typeof(FailureCodes));
        // Writing only adds lines, so it cannot hide a removal.
        if (Environment.GetEnvironmentVariable("DYNAMO_WRITE_DOCS") == "1")
            File.WriteAllLines(ListPath, exposed.Union(File.ReadAllLines(ListPath)).Order(StringComparer.Ordinal));
        var listed = File.ReadAllLines(ListPath);

        AssertNone(listed.Except(exposed), "Programs may use these members, which are now removed or changed");
        AssertNone(exposed.Except(listed), "Make these new members internal, or list them with DYNAMO_WRITE_DOCS=1");
    }

    [Fact]
    public void Exactly_the_types_that_are_not_exposed_are_hidden()
    {
        var listed = File.ReadLines(ListPath).ToHashSet();
        // The steps for code of 0.1.0 name this class. To list it would expose the engines, and most of Dynamo.Core.
        var offered = InnerTypes.Where(type => listed.Contains($"{type}")).Append(typeof(StorageEngines)).ToArray();
        var visible = InnerTypes.Where(type => !IsHidden(type)).ToArray();

        AssertNone(visible.Except(offered).Select(type => $"{type}"), $"Make these types internal, or add {Hide}");
        AssertNone(offered.Except(visible).Select(type => $"{type}"), "Programs use these types, so do not hide them");
    }

    // IntelliSense offers an extension method although its class is hidden.
    [Fact]
    public void Hidden_classes_offer_no_extension_methods_on_visible_types()
    {
        var offered = InnerTypes.Where(IsHidden)
            .SelectMany(type => type.GetMethods(BindingFlags.Public | BindingFlags.Static))
            .Where(method => method.IsDefined(typeof(ExtensionAttribute)) && !IsHidden(method))
            .Where(method => !IsHidden(ReceiverOf(method)));

        AssertNone(offered.Select(method => $"{method.DeclaringType}.{method.Name}"), $"Add {Hide} to these methods");
    }

    [Fact]
    public void The_examples_for_users_name_no_hidden_type()
    {
        var types = InnerTypes.Concat(Libraries.SelectMany(library => library.ExportedTypes)).ToArray();
        var visibleNames = types.Where(type => !IsHidden(type)).Select(NameOf);
        var hiddenNames = InnerTypes.Where(type => !type.IsNested).Select(NameOf).Except(visibleNames).ToHashSet();
        var examples = UserExamples.In(InRepository("")).ToArray();

        var uses = examples.SelectMany(
            example => example.TypeNames.Where(hiddenNames.Contains).Select(name => $"{example.Path}: {name}"));

        Assert.Contains(examples, example => example.TypeNames.Contains("IndexDeclaration"));
        AssertNone(uses, "IntelliSense hides these types. Use others, or expose them");
    }

    [Fact]
    public void Only_the_frozen_codecs_are_hidden() => Assert.All(
        typeof(DynamoCodec).GetMethods(BindingFlags.Public | BindingFlags.Static),
        codec => Assert.Equal(codec.Name is "Json" or "WebJson", IsHidden(codec)));

    // A package takes the same file as a project that references the library.
    [Fact]
    public void Each_library_has_its_XML_documentation()
    {
        var files = Libraries.Concat(InnerLibraries).Select(library => Path.ChangeExtension(library.Location, "xml"));

        AssertNone(files.Where(file => !File.Exists(file)), "Without these files, editors show no tooltips");
    }

    // A nested type is reached only through the type around it.
    private static bool IsHidden(Type type) =>
        IsHidden((MemberInfo)type) || (type.DeclaringType is { } outer && IsHidden(outer));

    private static bool IsHidden(MemberInfo member) =>
        member.GetCustomAttribute<EditorBrowsableAttribute>(inherit: false)?.State == EditorBrowsableState.Never;

    private static Type ReceiverOf(MethodInfo extension)
    {
        var type = extension.GetParameters()[0].ParameterType;
        return type.IsByRef ? type.GetElementType()! : type;
    }

    private static string NameOf(Type type) => type.Name.Split('`')[0];

    private static void AssertNone(IEnumerable<string> lines, string problem)
    {
        var text = string.Join('\n', lines);
        Assert.True(text == "", $"{problem}:\n{text}");
    }

    private static string InRepository(string path, [CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", "..", path));
}
