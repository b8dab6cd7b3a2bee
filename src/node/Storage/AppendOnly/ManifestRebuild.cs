using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using Hexad.Persistence.Aof;
using Hexad.Persistence.Rdb;
using Hexad.Replication;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Storage;

/// <summary>Makes a manifest of the newest base in a directory, and of the increments that follow it. It changes no file.</summary>
/// <param name="node">The node.</param>
/// <param name="folder">The directory.</param>
/// <param name="then">Gets null if the files do not show which belong together.</param>
internal sealed class ManifestRebuild(NodeState node, string folder, Action<AofManifest?> then)
{
    private const int HeadBytes = 1 << 20, EndBytes = 1 << 16;

    private readonly List<IncrementEnds> _examined = [];
    private Queue<AofFile> _unread = [];
    private AofFile? _base;
    private long? _baseOffset;

    /// <summary>Begins with the names of all bases and increments.</summary>
    public void Begin(string[] names)
    {
        AofFile[] files = [.. names.Select(FileOf).OfType<AofFile>().OrderBy(static file => file.Sequence)];
        _base = files.LastOrDefault(static file => file.Type == AofFileType.Base);
        _unread = new Queue<AofFile>(files.Where(static file => file.Type == AofFileType.Increment));
        if (_unread.Count == 0) End([]);
        else if (_base is null) ExamineNext();
        else Read(_base, 0, HeadBytes, TakeBase);
    }

    private static AofFile? FileOf(string name) => name.Split('.') is [.., var digits, var kind, _]
        && long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out long sequence) && sequence > 0
            ? new AofFile(name, sequence, kind == "base" ? AofFileType.Base : AofFileType.Increment) : null;

    // Commands after the last place of the newest file lie beyond it: a server without a replication history has written them.
    private static long? LastOffset(ReadOnlySpan<byte> end, bool isNewest)
    {
        long? offset = null;
        foreach (Range line in end.Split((byte)'\n'))
        {
            if (ReplicationPlace.TryRead(end[line], default, out ReplicationPlace place)) offset = place.Offset.Value;
            else if (isNewest && end[line].StartsWith("*"u8)) offset++;
        }

        return offset;
    }

    private void TakeBase(FileWork head)
    {
        using var reader = new BinaryReader(new MemoryStream(head.Result));
        _baseOffset = RdbHead.Read(() => reader.ReadBytes(HeadBytes), out _)?.Facts.ReplicationOffset.Value;
        ExamineNext();
    }

    private void ExamineNext()
    {
        if (!_unread.TryDequeue(out AofFile? file))
        {
            End(IncrementChain.After(_baseOffset, _examined));
            return;
        }

        Read(file, 0, EndBytes, start => ReadEnd(file, start.Size, end =>
        {
            bool continues = AofNotes.FindFollows(start.Result) is not null;
            if (start.Size > 0) _examined.Add(new IncrementEnds(file, continues, LastOffset(end.Result, isNewest: _unread.Count == 0)));
            ExamineNext();
        }));
    }

    // Reads the last bytes before the zeros, with which a crash may have left the file.
    private void ReadEnd(AofFile file, long length, Action<FileWork> take) =>
        Read(file, Math.Max(0, length - EndBytes), (int)Math.Min(length, EndBytes), end =>
        {
            if (end.Result is [.., 0]) ReadEnd(file, end.Offset + end.Result.AsSpan().TrimEnd((byte)0).Length, take);
            else take(end);
        });

    private void End(AofFile[]? increments)
    {
        if (increments is null || (_base is null && increments.Length == 0)) then(null);
        else then(new AofManifest { Files = _base is null ? increments : [_base, .. increments] });
    }

    private void Read(AofFile file, long offset, int maxBytes, Action<FileWork> take) => node.Host.Submit(new FileWork
    {
        Worker = Worker.Log,
        Verb = FileVerb.Read,
        Path = $"{folder}/{file.Name}",
        Offset = offset,
        MaxBytes = maxBytes,
        WhenDone = work =>
        {
            if (work is FileWork { Fault: FileFault.None } read) take(read);
            else then(null);
        },
    });
}
