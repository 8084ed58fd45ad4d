using System.Reflection;
using System.Runtime.InteropServices;
using System.Text;
using Dynamo.Storage.RocksDb;

namespace Dynamo.Storage.Tests;

/// <summary>A missing function fails only at its first call, which may be in the middle of a repair.</summary>
public sealed class NativeImportsTests
{
    private static readonly string Runtimes = Path.Combine(AppContext.BaseDirectory, "runtimes");

    public static TheoryData<string> Libraries =>
        [.. Directory.GetFiles(Runtimes, "*rocksdb*", SearchOption.AllDirectories).Select(f => Path.GetRelativePath(Runtimes, f))];

    [Theory]
    [MemberData(nameof(Libraries))]
    public void Each_build_of_RocksDB_has_every_imported_function(string library)
    {
        var imports = typeof(Native).GetMethods().Where(m => m.IsDefined(typeof(LibraryImportAttribute))).ToArray();
        Assert.NotEmpty(imports);
        Assert.Empty(imports.Select(import => import.Name).Except(SymbolsIn(File.ReadAllBytes(Path.Combine(Runtimes, library)))));
    }

    // ELF, Mach-O and PE all list their symbols as zero-terminated strings.
    private static List<string> SymbolsIn(ReadOnlySpan<byte> library)
    {
        var symbols = new List<string>();
        for (int at; (at = library.IndexOf("rocksdb_"u8)) >= 0; library = library[(at + 1)..])
            symbols.Add(Encoding.ASCII.GetString(library.Slice(at, library[at..].IndexOf((byte)0))));
        return symbols;
    }
}
