using System.Diagnostics;
using System.Text;
using Dynamo.Client.Typed;
using Dynamo.Tests.Support;

namespace Dynamo.Client.Tests.Codecs.Generated;

/// <summary>Compiles generated models into one assembly.</summary>
internal static class ModelCompiler
{
    /// <summary>The types that the models use.</summary>
    private const string Support = """
        global using System.Collections.Immutable;
        global using System.Collections.ObjectModel;
        global using System.Text.Json.Nodes;
        global using System.Text.Json.Serialization;

        public struct ByApplication;
        public interface IEvent;
        public record Happened : IEvent;
        public record Line(string Sku);
        public record Gift(string Sku, string Card) : Line(Sku);
        [JsonDerivedType(typeof(Circle), "circle")] public abstract record Shape;
        public record Circle(int Radius) : Shape;
        public readonly struct Sku(string text) { public override string ToString() => text ?? ""; }

        public record struct Tally
        {
            public int Sum { get; private set; }
            public Tally Add(int n) => new() { Sum = Sum + n };
        }

        public record Account
        {
            public int Balance { get; private set; }
            public Account Credit(int sum) { Balance += sum; return this; }
        }

        public class ChildWithProperty
        {
            internal object Parent { get; set; }
            public int Cents { get; set; }
            [Dynamo.Client.Typed.Derived] public string Label => $"{Cents} in {Parent.GetType().Name}";
            public void Adopt(object parent) => Parent = parent;
            public override string ToString() => Label;
        }

        public class ChildWithField
        {
            object _parent;
            public int Cents { get; set; }
            [Dynamo.Client.Typed.Derived] public string Label => $"{Cents} in {_parent.GetType().Name}";
            public void Adopt(object parent) => _parent = parent;
            public override string ToString() => Label;
        }

        public class ChildWithOptionalParent
        {
            object Parent { get; set; }
            public int Cents { get; set; }
            [Dynamo.Client.Typed.Derived] public string Label => $"{Cents} in {Parent?.GetType().Name}";
            public void Adopt(object parent) => Parent = parent;
            public override string ToString() => Label;
        }

        // Step 0 seeds a collection. The later steps add elements out of order, and remove a seed where they can.
        public static class Edit
        {
            public static readonly IComparer<string> Descending = Comparer<string>.Create((a, b) => string.CompareOrdinal(b, a));

            public static T Apply<T>(T collection, int step)
            {
                string[] added = step == 0 ? ["seed2", "seed1"] : [$"m{step}", $"b{step}"];
                switch (collection)
                {
                    case ImmutableList<string> list: return (T)(object)list.Remove("seed1").AddRange(added);
                    case string[] array: return (T)(object)array.Except(["seed1"]).Concat(added).ToArray();
                    case ICollection<string> all: all.Remove("seed1"); Array.ForEach(added, all.Add); break;
                    case IDictionary<string, int> map: map.Remove("seed1"); Array.ForEach(added, key => map[key] = step); break;
                    case List<Line> lines: lines.AddRange(added.Select(sku => new Line(sku))); break;
                    case List<Account> accounts: accounts.ForEach(a => a.Credit(1)); accounts.Add(new()); break;
                    case Queue<string> queue: Array.ForEach(added, queue.Enqueue); break;
                    case Stack<string> stack: Array.ForEach(added, stack.Push); break;
                    default: throw new ArgumentException($"cannot edit {collection}");
                }
                return collection;
            }
        }

        public static class Show
        {
            public static string Of<T>(IEnumerable<T> elements) => elements switch
            {
                null => "null",
                Dictionary<string, int> map => $"{Sorted(map)} {map.ContainsKey("M1")}",
                HashSet<string> set => Sorted(set),
                _ => $"[{string.Join(",", elements)}]",
            };

            static string Sorted<T>(IEnumerable<T> elements) => $"[{string.Join(",", elements.Select(e => $"{e}").Order())}]";
        }
        """;

    /// <summary>The class that holds the source-generated contracts.</summary>
    public const string Context = "ModelContext";

    public static async Task<byte[]> CompileAsync(IReadOnlyList<GeneratedModel> models)
    {
        using var folder = new TempFolder();
        await File.WriteAllTextAsync(folder.At("Support.cs"), Support);
        await File.WriteAllTextAsync(folder.At("Models.cs"), SourceOf(models));
        await File.WriteAllTextAsync(folder.At("Models.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>annotations</Nullable>
                <WarningLevel>0</WarningLevel>
                <DebugType>none</DebugType>
                <RunAnalyzers>false</RunAnalyzers>
                <NuGetAudit>false</NuGetAudit>
              </PropertyGroup>
              <ItemGroup>
                <Reference Include="{typeof(DynamoCodec).Assembly.Location}" Private="false" />
              </ItemGroup>
            </Project>
            """);
        await RunAsync(
            "dotnet", "build", folder.Path, "-c", "Release", "-o", folder.At("out"), "-v", "q", "-clp:ErrorsOnly",
            "--disable-build-servers");
        return await File.ReadAllBytesAsync(folder.At("out", "Models.dll"));
    }

    private static string SourceOf(IReadOnlyList<GeneratedModel> models)
    {
        var source = new StringBuilder("using Dynamo.Client.Typed;\n");
        foreach (var model in models) source.Append(model.Source);
        source.AppendLine("[JsonSerializable(typeof(int))]");
        foreach (var model in models.Where(model => model.HasContext))
            source.AppendLine($"[JsonSerializable(typeof({model.Name}), GenerationMode = JsonSourceGenerationMode.Metadata)]");
        return source.AppendLine($"public partial class {Context} : JsonSerializerContext;").ToString();
    }

    private static async Task RunAsync(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = AppContext.BaseDirectory,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        })!;
        var errors = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, $"{program} {string.Join(' ', arguments)} failed: {output}{await errors}");
    }
}
