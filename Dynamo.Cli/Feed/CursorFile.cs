using System.Text;
using Dynamo.Cli.Shared;

namespace Dynamo.Cli.Feed;

/// <summary>The file in which `dynamo watch` keeps its cursor between runs.</summary>
internal sealed class CursorFile
{
    private const int MaxBytes = 1 << 20;
    private readonly string _target;

    private CursorFile(string name, string target) => (Name, _target) = (name, target);

    /// <summary>The path as the user gave it.</summary>
    public string Name { get; }

    /// <summary>Null: the file does not exist yet.</summary>
    public string? Cursor { get; private set; }

    /// <summary>Reads the file if it exists, and checks that it can be replaced.</summary>
    /// <exception cref="UsageException">The file is empty, or cannot be read or replaced.</exception>
    public static CursorFile Open(string path)
    {
        // After an unset shell variable, the parser takes the next option for the name.
        if (path is "" or "-" or ['-', '-', ..] || Directory.Exists(path) || Path.EndsInDirectorySeparator(path))
            throw new UsageException($"--cursor-file '{path}' is not a file name");
        try
        {
            var file = new CursorFile(path, AtomicFile.TargetOf(path));
            if (File.Exists(file._target)) file.Cursor = file.Read();
            AtomicFile.CheckWritable(file._target);
            return file;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            var reason = e is DirectoryNotFoundException ? "its folder does not exist" : e.Message;
            throw new UsageException($"cannot use the cursor file {path}: {reason}");
        }
    }

    /// <summary>Replaces the file atomically: a crash leaves the old cursor or the new one.</summary>
    /// <exception cref="FailedException">The file cannot be written.</exception>
    public void Save(string cursor)
    {
        if (cursor == Cursor) return;
        try
        {
            AtomicFile.Write(_target, Encoding.ASCII.GetBytes($"{cursor}\n"));
            Cursor = cursor;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new FailedException($"cannot write the cursor file {Name}: {e.Message}", e);
        }
    }

    private string Read()
    {
        // Devices and FIFOs report a length of zero, so they are neither read nor replaced.
        var length = new FileInfo(_target).Length;
        if (length > MaxBytes) throw new InvalidDataException("it is too large to hold a cursor");
        var text = length == 0 ? "" : File.ReadAllText(_target);
        // Starting over in place of a lost cursor would silently miss deletes.
        return text.Trim() is [_, ..] cursor ? cursor
            : throw new UsageException(
                $"the cursor file {Name} is empty: to start at --from, name a file that does not exist");
    }
}
