using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using Hexad.ChangeRules;
using Hexad.Core;
using Hexad.Persistence.Checksums;
using Hexad.Wire;

namespace Hexad.ChangeLog;

/// <summary>How much of a file its index knows.</summary>
internal enum IndexStage
{
    Unread,

    /// <summary>The index is being loaded, or the file scanned.</summary>
    Reading,

    /// <summary>It has all that was written, and gets what follows from the writer.</summary>
    Following,

    /// <summary>The file has ended, and its length is being read.</summary>
    Ending,

    Complete,
}

/// <summary>An increment of the append-only file, and its index: the marks that say what it covers, and where a read can begin.</summary>
internal sealed class LogFile(string name)
{
    /// <summary>A read passes over about this many bytes before its first change.</summary>
    private const int SeekBytes = 32 << 10;

    // Release 0.5.0 writes the first, and scans a file whose index has another.
    private const int FormatWithoutSums = 1, Format = 2;

    // No write before the first mark behind the offset has a stamp above Written. A read ends at a mark, so one has to follow.
    private readonly List<(long Offset, long Written)> _starts = [];
    private (long Offset, long Written)? _awaitsMark;

    public string Name => name;

    public IndexStage Stage { get; set; }

    /// <summary>Annotations that the writer has got, each with the position behind it. Lines that are no marks come as they are.</summary>
    public Queue<(long End, LogMark? Mark, byte[] Line)> Unwritten { get; } = new();

    /// <summary>Whether this process has appended to it while the log was on.</summary>
    public bool IsWrittenHere { get; init; }

    public BlockSums Sums { get; } = new();

    /// <summary>The offset from which the checksums of this process's appends are not noted in the file yet.</summary>
    public long SumsNotedTo { get; set; }

    /// <summary>Whether it was damaged before <see cref="Sums"/> were computed, so that they must not be stored.</summary>
    public bool HasFalseSums { get; set; }

    /// <summary>Those that scans have passed, by their offsets.</summary>
    public Dictionary<long, Section> Sections { get; } = [];

    /// <summary>Whether it is gone or damaged. It then covers nothing.</summary>
    public bool IsLost { get; set; }

    /// <summary>A block that the system has refused to read ever since a time.</summary>
    public (long Offset, MonotonicMs Since)? Unreadable { get; set; }

    public bool HasHistory => States.Count > 0 && !IsLost;

    /// <summary>The marks that have a state.</summary>
    public List<LogMark> States { get; } = [];

    public LogMark Last { get; private set; }

    /// <summary>Empty if the log was off when the file began.</summary>
    public string Token { get; private set; } = "";

    /// <summary>The token of the file that continues it, or empty.</summary>
    public string NextToken { get; private set; } = "";

    public long Bytes { get; set; }

    /// <summary>When this node has stopped writing to it, by its own clock.</summary>
    public UnixMs EndedAt { get; set; }

    /// <summary>The runs of its first and of its last mark.</summary>
    public (int First, int Last) Runs { get; set; }

    /// <summary>Reads what <see cref="Encode"/> returns; null if it is damaged.</summary>
    public static LogFile? Decode(string name, ReadOnlySpan<byte> bytes)
    {
        bool hasSums = bytes.Length > sizeof(ulong)
            && Crc64.Of(bytes[..^sizeof(ulong)]) == BinaryPrimitives.ReadUInt64LittleEndian(bytes[^sizeof(ulong)..]);
        var fields = new FieldReader(hasSums ? bytes[..^sizeof(ulong)] : bytes);
        if (fields.Number() != (hasSums ? Format : FormatWithoutSums)) return null;
        var file = new LogFile(name) { Bytes = fields.Number(), EndedAt = new UnixMs(fields.Number()), Stage = IndexStage.Complete };
        for (int count = fields.Count(); count > 0; count--)
        {
            if (LogMark.Parse(fields.Text()) is not { } mark) return null;
            file.Add(mark);
        }

        (file.Token, file.NextToken) = (fields.Text(), fields.Text());
        file._starts.Clear();
        for (int count = fields.Count(); count > 0; count--) file._starts.Add((fields.Number(), fields.Number()));
        if (hasSums) file.Sums.Read(ref fields);
        return fields.IsComplete ? file : null;
    }

    public byte[] Encode()
    {
        FieldWriter fields = new FieldWriter().Number(Format).Number(Bytes).Number(EndedAt.Value).Number(States.Count + 1);
        foreach (LogMark mark in States) fields.Text($"{mark}");
        fields.Text($"{Last with { State = null }}").Text(Token).Text(NextToken).Number(_starts.Count);
        foreach ((long offset, long written) in _starts) fields.Number(offset).Number(written);
        Sums.Write(fields);
        byte[] bytes = [.. fields.ToArray(), .. new byte[sizeof(ulong)]];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(^sizeof(ulong)), Crc64.Of(bytes.AsSpan(..^sizeof(ulong))));
        return bytes;
    }

    /// <summary>Takes the next annotation.</summary>
    public void Add(ReadOnlySpan<byte> line)
    {
        if (LogNotes.MarkOfLine(line) is { } mark) Add(mark);
        else if (LogNotes.TokenOfEnd(line) is { } next) NextToken = next;
        else if (LogNotes.TokenOfStart(line) is { } own) Token = own;
    }

    public void Add(LogMark mark)
    {
        if (mark.State is not null) States.Add(mark);
        if (_starts.Count == 0) _awaitsMark = (Bytes, mark.Written);
        if (_awaitsMark is { } start) _starts.Add(start);
        _awaitsMark = null;
        // The node was killed before the next file came into use, and has continued this one.
        (Last, NextToken) = (mark, "");
    }

    /// <summary>All annotations before an offset have been added, and a command ends there.</summary>
    public void Reach(long offset)
    {
        Bytes = offset;
        if (_starts is [.., var last] && offset - last.Offset >= SeekBytes) _awaitsMark = (offset, Last.Written);
    }

    /// <summary>The last offset from which a read finds all writes from a stamp on; null if some may precede the file.</summary>
    public long? StartFor(long stamp)
    {
        int low = 0;
        for (int high = _starts.Count; low < high;)
        {
            int middle = (low + high) / 2;
            if (_starts[middle].Written < stamp) low = middle + 1;
            else high = middle;
        }

        return low == 0 ? null : _starts[low - 1].Offset;
    }
}
