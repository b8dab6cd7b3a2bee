using System;
using Hexad.ChangeRules;
using Hexad.Persistence.Aof;
using Hexad.Serving;
using Hexad.Storage;

namespace Hexad.ChangeLog;

/// <summary>The last mark of this node's data, from its own term, its primary's stream, a snapshot or its files.</summary>
internal sealed class ShardMarks(NodeState node, LogFiles files, StampClock clock) : IChangeMarks
{
    private string? _nextToken;

    /// <summary>Raised when the log has been switched on or off.</summary>
    public event Action? Switched;

    /// <summary>Raised before a snapshot takes the last mark.</summary>
    public event Action? SnapshotBegins;

    /// <summary>The last mark, with the state.</summary>
    public LogMark Last { get; private set; } = new(0, 0, 0, LogState.Off);

    public StampClock Clock => clock;

    public LogState State => Last.State!;

    /// <summary>Counts the marks that have not been appended here. A primary cannot go on from what it knew before one.</summary>
    public long ForeignCount { get; private set; }

    public string BeginSnapshot()
    {
        if (!State.IsOn) return "";
        SnapshotBegins?.Invoke();
        return $"{Last}";
    }

    public bool TryLoad(string text)
    {
        if ((text.Length == 0 ? new LogMark(0, 0, 0, LogState.Off) : LogMark.Parse(text)) is not { State: not null } mark) return false;
        TakeForeign(mark);
        return true;
    }

    public void Load(ReadOnlySpan<byte> line)
    {
        if (LogNotes.MarkOfLine(line) is { } mark) TakeForeign(mark);
    }

    public void Follow(ReadOnlySpan<byte> unit)
    {
        if (LogNotes.TextOfUnit(unit) is not { } text || LogMark.Parse(text) is not { } mark) return;
        ForeignCount++;
        Add(mark, text);
    }

    /// <summary>A mark has joined the stream.</summary>
    public void Add(LogMark mark, string text)
    {
        files.Write(LogNotes.Line(text), mark);
        Take(mark);
    }

    public void FileEnds()
    {
        if (State.IsOn) files.Write(LogNotes.EndOfFile(_nextToken = $"{node.SeededRandom.Id()}"));
    }

    public void FileBegins(bool continues)
    {
        if (!State.IsOn) return;
        if (files.BeginFile(continues)) files.Write(LogNotes.StartOfFile(continues ? _nextToken! : $"{node.SeededRandom.Id()}"));
        files.Write(LogNotes.Line($"{Last}"), Last);
    }

    public void Appended(string path, long offset, ReadOnlySpan<byte> bytes) => files.Appended(path, offset, bytes);

    public void FileVanishes(AofFile file) => files.Forget(file.Name);

    public bool Keeps(AofFile file) => (State.IsOn || files.IsStarting) && files.Keeps(file);

    public void DiskIsShort() => files.DropOldest();

    private void TakeForeign(LogMark mark)
    {
        ForeignCount++;
        Take(mark);
    }

    private void Take(LogMark mark)
    {
        bool wasOn = State.IsOn;
        Last = mark.State is null ? mark with { State = State } : mark;
        if (State.IsOn != wasOn) Switched?.Invoke();
    }
}
