using System.Runtime.InteropServices;
using Dynamo.Core.Storage;

namespace Dynamo.Storage.Backend;

/// <summary>Explains why the native library of an engine does not load.</summary>
internal static class NativeLibraries
{
    /// <summary>What the Linux builds of RocksDB and SQLite need. .NET itself runs on older versions.</summary>
    public static readonly Version MinGlibc = new(2, 34);

    /// <param name="remedy">What to do unless glibc is the cause.</param>
    public static StoreException LoadFailure(string library, string remedy, DllNotFoundException cause) =>
        new(Explain(library, remedy, GlibcVersion()), cause) { IsOfDisk = true };

    public static string Explain(string library, string remedy, Version? glibc) => glibc is not null && glibc < MinGlibc
        ? $"the durable storage engines need glibc {MinGlibc} or later, and this system has {glibc}: "
            + "use a newer system, such as RHEL 9, Debian 12 or Ubuntu 22.04, or the container image"
        : $"the {library} library cannot be loaded on {RuntimeInformation.RuntimeIdentifier}: {remedy}";

    /// <returns>Null: the C library is not glibc.</returns>
    private static unsafe Version? GlibcVersion() =>
        NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "gnu_get_libc_version", out var function)
        && Version.TryParse(Marshal.PtrToStringUTF8(((delegate* unmanaged<nint>)function)()), out var version)
            ? version : null;
}
