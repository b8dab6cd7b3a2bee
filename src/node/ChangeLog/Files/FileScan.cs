using System;
using System.Buffers.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Persistence.Checksums;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.ChangeLog;

/// <summary>Gets the annotations and commands of a file.</summary>
internal interface IScanTarget
{
    /// <summary>Whether the scan goes on.</summary>
    bool WantsMore { get; }

    void TakeLine(ReadOnlySpan<byte> line, long offset);

    /// <summary>A command, its bytes, and where they begin in the file.</summary>
    void TakeCommand(in Arguments call, ReadOnlySpan<byte> encoded, long offset);

    /// <summary>All before this offset has been taken.</summary>
    void Reach(long offset);

    /// <summary>The scan is over, with the reason if the file cannot be read. A file may end within a command.</summary>
    void End(ScanFault? fault);
}

/// <summary>Why a file cannot be read, and whether trying again is pointless.</summary>
internal sealed record ScanFault(string Text, bool IsPermanent);

/// <summary>
/// Passes a part of an increment to a target. It begins with a command or an annotation, and a worker reads the pieces. No byte is parsed
/// before its block has matched its checksum. The scan that builds the index computes the checksums instead.
/// </summary>
internal sealed class FileScan(NodeState node, LogFile file, string path, long offset, long end, IScanTarget target)
{
    public const int MaxCommandBytes = (int)Propagation.HighestLimitBytes + (64 << 20);

    private const int PieceBytes = 2 * BlockSums.BlockBytes, UnreadableMs = 30_000;

    private const int CutOff = 0, Damaged = -1;

    // The beginning of a command that the next pieces complete.
    private readonly InputBuffer _begun = new();
    private SumCheck? _check;
    private ArgumentRange[] _ranges = new ArgumentRange[16];
    private long _offset = offset;
    private long _neededBytes;

    public void Begin()
    {
        long next = _offset + _begun.Length;
        // The last block may grow while it is being read.
        Block[] blocks = file.Stage == IndexStage.Reading || file.Sums.At(next) is not { } first ? []
            : file.Sums.At(first.End) is { } second ? [first, second] : [first];
        node.Host.Submit(new FileWork
        {
            Worker = Worker.Changes,
            Verb = FileVerb.Read,
            Path = path,
            Offset = blocks.Length > 0 ? blocks[0].Offset : next,
            MaxBytes = (int)(blocks.Length > 0 ? blocks[^1].End - blocks[0].Offset : Math.Min(PieceBytes, end - next)),
            WhenDone = work => Take((FileWork)work, blocks),
        });
    }

    private ScanFault? Check(FileWork work, Block[] blocks)
    {
        if (work.Fault != FileFault.None)
        {
            file.Unreadable ??= (work.Offset, node.Now.Monotonic);
            bool hasLasted = work.Fault != FileFault.NoDescriptor && node.Now.Monotonic - file.Unreadable.Value.Since >= UnreadableMs;
            return new ScanFault($"{path}: {work.Error}", hasLasted || work.Fault == FileFault.NotFound);
        }

        if (file.Unreadable?.Offset == work.Offset) file.Unreadable = null;
        foreach (Block block in blocks)
        {
            int start = (int)(block.Offset - work.Offset);
            if (start + block.Length > work.Result.Length || Crc64.Of(work.Result.AsSpan(start, block.Length)) != block.Crc)
                return new ScanFault($"{path} has a wrong checksum between bytes {block.Offset} and {block.End}", IsPermanent: true);
        }

        return null;
    }

    private void Take(FileWork work, Block[] blocks)
    {
        ScanFault? fault = Check(work, blocks);
        ReadOnlySpan<byte> piece = fault is null ? work.Result.AsSpan((int)(_offset + _begun.Length - work.Offset)) : [];
        if (file.Stage == IndexStage.Reading)
        {
            file.Sums.Add(work.Offset, piece);
            (_check ??= new SumCheck()).Add(piece);
        }

        long length = blocks.Length > 0 ? file.Sums.End : work.Size;
        bool isLast = piece.IsEmpty || work.Offset + work.Result.Length >= Math.Min(end, length), isIntact = true;
        if (_begun.Length == 0)
        {
            isIntact = TakeAll(piece, out int used);
            _begun.Append(piece[used..]);
        }
        else
        {
            _begun.Append(piece);
            int used = 0;
            if (isLast || _begun.Length >= _neededBytes) isIntact = TakeAll(_begun.Waiting, out used);
            _begun.Consume(used);
        }

        target.Reach(_offset);
        if (!isIntact) fault ??= new ScanFault($"{path} is damaged at byte {_offset}", IsPermanent: true);
        if (fault is null && !isLast && target.WantsMore)
        {
            Begin();
            return;
        }

        if (_check?.WrongOutsideValues(_offset) is { } wrong)
            (file.HasFalseSums, fault) = (true, new ScanFault($"{path} {wrong}", IsPermanent: true));
        _begun.Release();
        target.End(fault);
    }

    // A command of very many arguments is parsed again only when twice as much of it is there.
    private bool TakeAll(ReadOnlySpan<byte> bytes, out int used)
    {
        int length = CutOff;
        for (used = 0; target.WantsMore && used < bytes.Length && (length = TakeNext(bytes[used..])) > 0; used += length)
            (_offset, _neededBytes) = (_offset + length, 0);
        _neededBytes = Math.Max(_neededBytes, Math.Min(2L * (bytes.Length - used), bytes.Length - used + (16L << 20)));
        return length != Damaged && _neededBytes < MaxCommandBytes;
    }

    // Returns the length of the first command or annotation.
    private int TakeNext(ReadOnlySpan<byte> bytes)
    {
        // A file that has failed may have kept its zeros.
        if (bytes[0] == 0) return bytes.ContainsAnyExcept((byte)0) ? Damaged : CutOff;
        if (bytes[0] == '#')
        {
            int length = bytes.IndexOf((byte)'\n') + 1;
            _check?.TakeAnnotation(bytes[..length]);
            if (length > 0) target.TakeLine(bytes[..length], _offset);
            return length;
        }

        int at = Header(bytes, 0, (byte)'*', out int count);
        for (int i = 0; i < count && at > 0; i++)
        {
            if ((at = Header(bytes, at, (byte)'$', out int length)) <= 0) break;
            _neededBytes = at + 2L + length;
            if (_neededBytes > bytes.Length) return CutOff;
            if (bytes[at + length] != '\r') return Damaged;
            if (i == _ranges.Length) Array.Resize(ref _ranges, 2 * i);
            _ranges[i] = new ArgumentRange(at, length);
            at += length + 2;
        }

        if (at > 0 && count > 0) target.TakeCommand(new Arguments(bytes, _ranges.AsSpan(0, count)), bytes[..at], _offset);
        return at;
    }

    // Returns the index behind "*3\r\n" or "$5\r\n".
    private static int Header(ReadOnlySpan<byte> bytes, int at, byte sign, out int number)
    {
        number = 0;
        if (at < bytes.Length && bytes[at] != sign) return Damaged;
        if (bytes.Length - at < 4) return CutOff;
        if (!Utf8Parser.TryParse(bytes[(at + 1)..], out number, out int digits) || number < 0) return Damaged;
        return at + digits + 3 > bytes.Length ? CutOff : bytes[at + digits + 1] == '\r' ? at + digits + 3 : Damaged;
    }
}
