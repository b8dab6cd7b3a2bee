// The comparison of one large value. The source is read in short pieces, and as seldom as possible:
//
//   Unread ── a full read ──▶ Tracked ── only the parts that writes have named, or that have differed ──▶ Tracked
//      ▲                         │
//      └── any other write ──────┘      after two full reads, a further one waits for the pause
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Backup;
using Hexad.Client;

namespace Hexad.Transfer;

internal sealed class LargeValue(SourceKey key, ValueSides sides)
{
    public const int LeastBytes = 1 << 20;

    private const int PieceBytes = 256 << 10, MaxPieceElements = 2000, MaxReadsBeforePause = 2;

    // Beyond that, a full read is no slower than one of the named parts.
    private const long MaxNameBytes = 32 << 20, NameOverheadBytes = 48;

    // The writes that the stream has shown since the last round began, and those from before it that have not been compared.
    private Changes _arriving = new(), _due = new() { IsWhole = true };
    private PartReader? _reader;
    private bool _isReadRefused, _hasArrivingWrites;
    private int _fullReadCount, _pieceElements;
    private (long Ms, long Bytes) _lastFullRead;

    public SourceKey Key => key;

    /// <summary>Its memory at the source, when that was last asked.</summary>
    public long Bytes { get; set; }

    public bool NeedsFullRead => _due.IsWhole;

    /// <summary>Whether it keeps changing in ways that only a full read can check.</summary>
    public bool WaitsForPause => NeedsFullRead && _fullReadCount >= MaxReadsBeforePause;

    /// <summary>Whether it has been written since its last comparison, as far as the rounds know.</summary>
    public bool HasUnreadWrites { get; private set; }

    /// <summary>How long a full read would take without breaks, by the last one; 0 before that.</summary>
    public long FullReadMs => (long)((double)_lastFullRead.Ms * Bytes / Math.Max(1, _lastFullRead.Bytes));

    /// <summary>Writes are noted by the type that the key has now. One that changes the type calls for a full read.</summary>
    public void ChooseReader() => _reader = !_isReadRefused && sides.Source.TypeOf(key) is { } type
        ? PartReader.For(type, key, sides.Source.HasFieldDeadlines) : null;

    public void Note(SourceCommand write)
    {
        _hasArrivingWrites = true;
        if (_arriving.IsWhole || write.Name is "PEXPIREAT" or "PEXPIRE" or "EXPIRE" or "EXPIREAT" or "PERSIST") return;
        _arriving.Add(_reader?.NamesIn(write));
    }

    /// <summary>The cluster will have all writes that were noted so far before the next comparison.</summary>
    public void BeginRound()
    {
        (HasUnreadWrites, _hasArrivingWrites) = (HasUnreadWrites || _hasArrivingWrites, false);
        _due.Add(_arriving.IsWhole ? null : _arriving.Names);
        _arriving = new Changes();
    }

    public void ForgetResults() => _due.Add(names: null);

    /// <summary>Compares what is due. The parts that differ stay due.</summary>
    public bool IsEqual()
    {
        HasUnreadWrites = false;
        try
        {
            return NeedsFullRead ? IsAllEqual() : AreChangesEqual();
        }
        catch (ImportException e) when (e is { IsReplyOfSource: true, Fault: ImportFault.Fatal } && _reader is not null)
        {
            // A login may have only the commands that read whole values.
            _isReadRefused = true;
            return IsAllEqual();
        }
    }

    private Reply[] AskSource(params SourceCommand[] questions) => sides.Source.Ask(key, questions);

    private Reply[] AskCluster(params SourceCommand[] questions) => sides.Target.Ask(key, questions);

    private bool IsAllEqual()
    {
        long beganMs = sides.WorkedMs;
        ChooseReader();
        _due = new Changes();
        bool isEqual = _reader is null ? IsDumpEqual() : ArePiecesEqual(_reader, Scan(_reader));
        _fullReadCount++;
        // The time for a value that has shrunk says nothing about its rate.
        if (Bytes >= LeastBytes) _lastFullRead = (sides.WorkedMs - beganMs, Bytes);
        return isEqual;
    }

    private bool AreChangesEqual()
    {
        if (_reader is null) return AreSummariesEqual(reader: null);
        IEnumerable<byte[][]> pieces = _due.Names.Chunk(_pieceElements);
        _due = new Changes();
        return ArePiecesEqual(_reader, pieces);
    }

    private bool IsDumpEqual()
    {
        if (sides.DifferingDumps([key]).Length > 0) ForgetResults();
        return !NeedsFullRead;
    }

    private IEnumerable<byte[][]> Scan(PartReader reader)
    {
        long length = AskSource(key.Command(reader.LengthCommand))[0].Integer;
        int maxCount = reader.LengthCommand == "STRLEN" ? PieceBytes : MaxPieceElements;
        int count = (int)Math.Clamp(PieceBytes * length / Math.Max(1, Bytes), 1, maxCount);
        _pieceElements = reader is RangeReader ? 1 : count;
        return reader.Scan(AskSource, length, count);
    }

    private bool ArePiecesEqual(PartReader reader, IEnumerable<byte[][]> pieces)
    {
        foreach (byte[][] names in pieces.Where(static names => names.Length > 0))
        {
            (Reply[] theirs, Reply[] ours) = (reader.Read(AskSource, names), reader.Read(AskCluster, names));
            _due.Add(names.Where((_, index) => !reader.AreEqual(theirs[index], ours[index])));
            sides.EndPiece(this);
        }

        return AreSummariesEqual(reader) && _due.IsEmpty;
    }

    private bool AreSummariesEqual(PartReader? reader)
    {
        Reply theirs = Summary(AskSource, sides.Source.HasDeadlines ? "PEXPIRETIME" : "PTTL"), ours = Summary(AskCluster, "PEXPIRETIME");
        return PartReader.AreSame(theirs, ours);

        Reply Summary(AskSide side, string deadlineCommand) => Reply.Aggregate(ReplyKind.Array,
            [sides.Comparable(side(key.Command(deadlineCommand))[0]), .. reader?.Summarize(side) ?? []]);
    }

    /// <summary>The parts of the value that have to be compared.</summary>
    private sealed class Changes
    {
        private readonly HashSet<string> _names = [];
        private long _bytes;

        public bool IsWhole { get; set; }

        public bool IsEmpty => !IsWhole && _names.Count == 0;

        public IEnumerable<byte[]> Names => _names.Select(Encoding.Latin1.GetBytes);

        /// <summary>Null stands for all.</summary>
        public void Add(IEnumerable<byte[]>? names)
        {
            if (IsWhole) return;
            foreach (byte[] name in names ?? [])
                if (_names.Add(Encoding.Latin1.GetString(name))) _bytes += (2 * name.Length) + NameOverheadBytes;
            IsWhole = names is null || _bytes > MaxNameBytes;
            if (IsWhole) _names.Clear();
        }
    }
}
