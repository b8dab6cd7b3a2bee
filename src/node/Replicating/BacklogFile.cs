// The replication backlog on disk, from the shutdown of a primary to its next start: replicas that lack the end of the stream continue with
// a partial resynchronization.
//
//   #REPL:offset:database:id CRLF     CRC64 of the stream     the stream up to this offset
//
// The file is used only if the loaded data is of the same place in the replication history. It is deleted before the node serves clients.
using System;
using System.Buffers.Binary;
using Hexad.Core;
using Hexad.Replication;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;
using Hexad.Wire.Resp;

namespace Hexad.Replicating;

/// <summary>Saves and loads the replication backlog.</summary>
public sealed class BacklogFile(NodeState node, StorageModule storage)
{
    private const int PieceBytes = 1 << 20;
    private const int ChecksumBytes = sizeof(ulong);
    private readonly string _path = storage.Files.Dump + ".backlog";

    /// <summary>Saves a backlog that does not change any more, then calls <paramref name="then"/>, also after an error.</summary>
    public void Save(Backlog backlog, ReplicationPlace place, Action then)
    {
        ReplicationOffset at = backlog.Start;
        node.Host.Log(LogLevel.Notice, $"Saving the replication backlog ({backlog.Length} bytes) for replicas that are behind.");
        Submit(FileVerb.Truncate, default, () => Submit(FileVerb.Append, Header(backlog, place), Next));

        void Next()
        {
            if (at == backlog.End)
            {
                Submit(FileVerb.Sync, default, then);
                return;
            }

            byte[] piece = Piece(backlog, at);
            at += piece.Length;
            Submit(FileVerb.Append, piece, Next);
        }

        void Submit(FileVerb verb, ReadOnlyMemory<byte> bytes, Action next) => node.Host.Submit(new FileWork
        {
            Worker = Worker.Snapshot,
            Verb = verb,
            Path = _path,
            Bytes = bytes,
            WhenDone = work =>
            {
                string error = ((FileWork)work).Error;
                if (error.Length > 0) node.Host.Log(LogLevel.Warning, $"Can't save the replication backlog: {error}");
                (error.Length > 0 ? then : next)();
            },
        });
    }

    /// <summary>Loads the backlog that ends at this place, and deletes the file. <paramref name="then"/> gets null without one.</summary>
    public void Load(ReplicationPlace place, Action<Backlog?> then)
    {
        Backlog? backlog = null;
        (ulong expected, ulong checksum) = (0, 0);
        Read(0);

        void Read(long offset) => node.Host.Submit(new FileWork
        {
            Worker = Worker.Snapshot,
            Verb = FileVerb.Read,
            Path = _path,
            Offset = offset,
            MaxBytes = PieceBytes,
            WhenDone = work => Take((FileWork)work),
        });

        void Take(FileWork piece)
        {
            ReadOnlySpan<byte> stream = piece.Result;
            if (piece.Fault == FileFault.NotFound) then(null);
            else if (piece.Offset > 0 && stream.IsEmpty) End(backlog!.End == place.Offset && checksum == expected);
            else if (piece.Offset == 0 && !TryReadHeader(ref stream)) End(isValid: false);
            else
            {
                backlog ??= new Backlog(place.Offset + (piece.Result.Length - stream.Length - piece.Size), node.Options.BacklogSizeBytes);
                backlog.Append(stream);
                checksum = Crc64.Continue(checksum, stream);
                Read(piece.Offset + piece.Result.Length);
            }
        }

        bool TryReadHeader(ref ReadOnlySpan<byte> bytes)
        {
            int line = bytes.IndexOf((byte)'\n') + 1;
            if (place.Id.IsNone || place.IsPassed || bytes.Length < line + ChecksumBytes
                || !ReplicationPlace.TryRead(bytes[..line], default, out ReplicationPlace saved)
                || (saved.Id, saved.Offset) != (place.Id, place.Offset)) return false;
            expected = BinaryPrimitives.ReadUInt64LittleEndian(bytes[line..]);
            bytes = bytes[(line + ChecksumBytes)..];
            return true;
        }

        void End(bool isValid)
        {
            if (!isValid) backlog?.Dispose();
            node.Host.Log(LogLevel.Notice, isValid
                ? $"Loaded the replication backlog ({backlog!.Length} bytes): replicas that are behind can continue."
                : "The saved replication backlog does not belong to the data.");
            node.Host.Submit(new FileWork
            {
                Worker = Worker.Snapshot,
                Verb = FileVerb.Delete,
                Path = _path,
                WhenDone = _ => then(isValid ? backlog : null),
            });
        }
    }

    private static byte[] Header(Backlog backlog, ReplicationPlace place)
    {
        ulong checksum = 0;
        for (ReplicationOffset at = backlog.Start; at < backlog.End;)
        {
            ReadOnlySpan<byte> part = backlog.From(at);
            checksum = Crc64.Continue(checksum, part);
            at += part.Length;
        }

        var line = new CommandEncoder();
        place.Write(line, withId: true);
        byte[] header = new byte[line.Length + ChecksumBytes];
        line.Bytes.CopyTo(header);
        BinaryPrimitives.WriteUInt64LittleEndian(header.AsSpan(line.Length), checksum);
        return header;
    }

    private static byte[] Piece(Backlog backlog, ReplicationOffset at)
    {
        byte[] piece = new byte[Math.Min(PieceBytes, backlog.End - at)];
        for (int filled = 0; filled < piece.Length;)
        {
            ReadOnlySpan<byte> part = backlog.From(at + filled);
            part = part[..Math.Min(part.Length, piece.Length - filled)];
            part.CopyTo(piece.AsSpan(filled));
            filled += part.Length;
        }

        return piece;
    }
}
