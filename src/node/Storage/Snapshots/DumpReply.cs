using System;
using Hexad.Commands;
using Hexad.Keyspace;
using Hexad.Persistence.Rdb;
using Hexad.Wire.Resp;

namespace Hexad.Storage;

/// <summary>
/// The reply to DUMP. Its length comes first, so a large payload is written twice: once to measure it, and once into the output of the
/// client. One that is too large is refused without having taken memory.
/// </summary>
public static class DumpReply
{
    /// <summary>The size of the largest payload: a bulk string has its length in 31 bits.</summary>
    public const long MaxBytes = 2047L << 20;

    private const int KeptBytes = 16 << 20;

    /// <summary>Replies with the payload of a value.</summary>
    public static void Write(ref CommandContext call, EntryRef entry, DumpPayload payload)
    {
        Collections collections = call.Db.Collections;
        bool rehearses = call.Db.MemoryUsage(entry) > KeptBytes;
        var measure = default(Measure);
        if (!ValueCapture.Write(collections, entry, payload, rehearses, ref measure))
        {
            call.Reply.Error($"ERR the serialized value is larger than {MaxBytes >> 20} MB, the limit of DUMP");
            return;
        }

        if (measure.ForgottenBytes == 0)
        {
            call.ReplyWhole(payload.Written);
            return;
        }

        Span<byte> header = stackalloc byte[ReplyWriter.MaxBulkHeaderBytes];
        call.Reply.Raw(header[..ReplyWriter.BulkHeader(header, (int)measure.ForgottenBytes)]);
        var sender = new Sender(call.Reply);
        ValueCapture.Write(collections, entry, payload, rehearses, ref sender);
        call.Reply.Raw("\r\n"u8);
    }

    private struct Measure : IPayloadListener
    {
        public long ForgottenBytes { get; private set; }

        public bool Wrote(DumpPayload payload)
        {
            if (ForgottenBytes == 0 && payload.Written.Length <= KeptBytes) return true;
            ForgottenBytes += payload.Written.Length;
            payload.Forget();
            return ForgottenBytes <= MaxBytes;
        }
    }

    private readonly struct Sender(ReplyWriter reply) : IPayloadListener
    {
        public bool Wrote(DumpPayload payload)
        {
            reply.Raw(payload.Written);
            payload.Forget();
            return !reply.IsCut;
        }
    }
}
