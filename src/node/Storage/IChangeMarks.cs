using System;
using Hexad.Persistence.Aof;

namespace Hexad.Storage;

/// <summary>The marks of the log of changes. They are data, and make the increments of the append-only file that log.</summary>
public interface IChangeMarks
{
    /// <summary>Returns the last mark for a snapshot that begins now, and ends its stamp; empty while the log is off.</summary>
    string BeginSnapshot();

    /// <summary>Takes the mark of a snapshot. False if it is malformed.</summary>
    bool TryLoad(string text);

    /// <summary>Takes an annotation of a file that is being loaded.</summary>
    void Load(ReadOnlySpan<byte> line);

    /// <summary>Takes a PING of the primary's stream.</summary>
    void Follow(ReadOnlySpan<byte> unit);

    /// <summary>The writer is about to continue with another file.</summary>
    void FileEnds();

    /// <summary>The writer has opened a file, which <paramref name="continues"/> the last one or not.</summary>
    void FileBegins(bool continues);

    /// <summary>The system has taken these bytes of an increment.</summary>
    void Appended(string path, long offset, ReadOnlySpan<byte> bytes);

    /// <summary>An increment that no manifest names is about to be deleted.</summary>
    void FileVanishes(AofFile file);

    /// <summary>Whether a file stays although the data does not need it.</summary>
    bool Keeps(AofFile file);

    /// <summary>Space for the next appends could not be reserved.</summary>
    void DiskIsShort();
}
