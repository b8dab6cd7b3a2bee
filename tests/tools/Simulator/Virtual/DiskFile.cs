using System;
using Hexad.Core;

namespace Hexad.Simulator.Virtual;

/// <summary>A file's content, and how much of it survives a power failure for sure.</summary>
public sealed class DiskFile
{
    private const int SectorBytes = 512;
    private byte[] _durableImage = [];
    private bool _rewritten;
    private int _durableLength;
    private int _padding;

    // The length on the platter, if that includes padding. Sectors before it are overwritten, and reach the platter in any order.
    private int _durablePaddedLength;
    private (int From, int To) _dropped;
    private (int Holders, bool IsExclusive) _lock;

    /// <summary>
    /// Whether a sync has failed since the file was emptied: nothing is appended to it any more. (On a real machine, a process that starts
    /// again does not know that. The simulator does not play this case.)
    /// </summary>
    public bool IsSpoiled { get; private set; }

    /// <summary>The how many-th file of its disk it is; 0 for one from outside.</summary>
    public required long Number { get; init; }

    public byte[] Content { get; private set; } = [];

    public int Length { get; private set; }

    /// <summary>The offset of the next append: the length without the padding.</summary>
    public int End => Length - _padding;

    /// <summary>The length up to which the content is on the platter.</summary>
    public int SyncedLength => _durableLength;

    /// <summary>The length up to which disk space is reserved.</summary>
    public int ReservedTo { get; set; }

    /// <summary>The disk space of the file. One that is deleted but still open is not counted.</summary>
    public long TakenBytes => IsDeleted ? 0 : Math.Max(Length, ReservedTo);

    public ReadOnlySpan<byte> Bytes => Content.AsSpan(0, Length);

    public bool IsDeleted { get; set; }

    /// <summary>The absolute path that it leads to, if it is a symbolic link.</summary>
    public string? LinkTarget { get; set; }

    /// <summary>The time of its last change, by the wall clock of its machine.</summary>
    public long WrittenAtUs { get; set; }

    /// <summary>Takes the advisory lock that tools use; false if it conflicts with another holder.</summary>
    public bool TryLock(bool isExclusive)
    {
        if (_lock.Holders > 0 && (isExclusive || _lock.IsExclusive)) return false;
        _lock = (_lock.Holders + 1, isExclusive);
        return true;
    }

    public void Unlock()
    {
        Invariant.That(_lock.Holders > 0);
        _lock.Holders--;
    }

    /// <summary>Replaces bytes within the file. A power failure before the next sync keeps all such changes, or none.</summary>
    public void Overwrite(int offset, ReadOnlySpan<byte> bytes)
    {
        KeepDurableImage(offset);
        bytes.CopyTo(Content.AsSpan(offset..Length));
    }

    public void Append(ReadOnlySpan<byte> bytes)
    {
        int end = End + bytes.Length;
        Extend(end);
        bytes.CopyTo(Content.AsSpan(end - bytes.Length));
        _padding = Length - end;
    }

    /// <summary>Adds zeros, which the next appends overwrite.</summary>
    public void Pad(int count)
    {
        Extend(Length + count);
        _padding += count;
    }

    /// <summary>To any process but the one that has added it, the padding is content.</summary>
    public void ForgetPadding() => _padding = 0;

    public void Cut(int length)
    {
        KeepDurableImage(length);
        _durableLength = Math.Min(_durableLength, length);
        Extend(length);
        (Length, _padding) = (length, 0);
        _dropped = (_dropped.From, Math.Min(_dropped.To, length));
        IsSpoiled &= length > 0;
    }

    /// <summary>
    /// A sync has failed: the kernel regards the unsynced bytes as written now, and the next sync succeeds, but they are only in memory.
    /// </summary>
    public void DropUnsynced()
    {
        IsSpoiled = true;
        _dropped = (_dropped.To > 0 ? _dropped.From : _durableLength, End);
    }

    public void Sync() => Sync(Length);

    /// <summary>The bytes up to a length, or up to the end of the file, are on disk.</summary>
    public void Sync(int length)
    {
        // Of two syncs at a time, the one that began with less may end later.
        _durableLength = Math.Max(_durableLength, Math.Min(length, End));
        _durablePaddedLength = _padding > 0 ? Length : 0;
        _rewritten = false;
        _durableImage = [];
    }

    /// <summary>Keeps what was synced, and a part of the rest: a prefix, or any sectors if the disk reorders or overwrites.</summary>
    public void PowerFailure(SeededRandom random, bool reorders, Counters counters)
    {
        int end = End;
        ForgetPadding();
        if (_rewritten && random.Below(2) == 0)
            (Content, Length, _durableLength) = (_durableImage, _durableImage.Length, _durableImage.Length);
        (int from, int to) = (_dropped.From, Math.Min(_dropped.To, Length));
        _dropped = default;
        IsSpoiled = false;
        if (from < to) Content.AsSpan(from, to - from).Clear();
        int unsynced = Length - _durableLength;
        int kept = random.Below(unsynced + 1);
        if (kept < unsynced) counters.Count(Counter.TornWrites);
        bool isPadded = _durablePaddedLength > _durableLength;
        // A cut of the padding that was not synced may be undone.
        if (isPadded && random.Below(2) == 0) Extend(_durablePaddedLength);
        Length = Math.Max(_durableLength + kept, Math.Min(Length, _durablePaddedLength));
        if (isPadded || (reorders && random.Below(2) == 0))
        {
            LoseSectors(Math.Min(end, Length), random, counters);
        }
        else if (kept > 0 && random.Below(4) == 0)
        {
            // The length reached the platter before the bytes did.
            int zeros = 1 + random.Below(kept);
            Content.AsSpan(Length - zeros, zeros).Clear();
        }

        Sync();
    }

    private void Extend(int length)
    {
        if (length <= Length) return;
        if (length > Content.Length)
        {
            byte[] grown = new byte[Math.Max(length, Content.Length * 2)];
            Bytes.CopyTo(grown);
            Content = grown;
        }

        Content.AsSpan(Length..length).Clear();
        Length = length;
    }

    private void KeepDurableImage(int changedFrom)
    {
        if (changedFrom >= _durableLength || _rewritten) return;
        _rewritten = true;
        _durableImage = Content[.._durableLength];
    }

    private void LoseSectors(int writtenTo, SeededRandom random, Counters counters)
    {
        int oneIn = 2 + random.Below(8);
        bool isAnyLost = false, hasHole = false;
        for (int start = _durableLength, end; start < writtenTo; start = end)
        {
            end = Math.Min(writtenTo, (start / SectorBytes + 1) * SectorBytes);
            bool isLost = random.Below(oneIn) == 0;
            if (isLost) Content.AsSpan(start, end - start).Clear();
            hasHole |= isAnyLost && !isLost;
            isAnyLost |= isLost;
        }

        if (hasHole) counters.Count(Counter.HolesInFiles);
    }
}
