using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Core;

namespace Hexad.Cli;

/// <summary>The command history, oldest first, in a file that only its owner may read.</summary>
public sealed class History
{
    private const int Limit = 100;
    private readonly List<string> _lines = [];
    private readonly string? _file;

    private History(string? file) => _file = file;

    /// <summary>The lines, oldest first.</summary>
    public IReadOnlyList<string> Lines => _lines;

    /// <summary>Creates a history that is not saved.</summary>
    public static History InMemory() => new(null);

    /// <summary>Loads the history of a file. If the file does not exist or cannot be read, the history is empty.</summary>
    public static History Load(string? file)
    {
        var history = new History(file);
        try
        {
            if (file is not null && File.Exists(file))
            {
                history._lines.AddRange(
                    TextFile.Read(File.ReadAllBytes(file)).Split('\n', StringSplitOptions.RemoveEmptyEntries).TakeLast(Limit));
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The prompt works without a history.
        }

        return history;
    }

    /// <summary>Adds a line, unless it is the same as the last one, and saves the file.</summary>
    public void Add(string line)
    {
        if (_lines.Count > 0 && _lines[^1] == line) return;
        _lines.Add(line);
        if (_lines.Count > Limit) _lines.RemoveAt(0);
        Save();
    }

    private void Save()
    {
        if (_file is null) return;
        try
        {
            var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
            if (!OperatingSystem.IsWindows()) options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
            using var writer = new FileStream(_file, options);
            foreach (string line in _lines) writer.Write(LosslessUtf8.GetBytes(line + "\n"));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The home directory may be read-only: the prompt works without saving.
        }
    }
}
