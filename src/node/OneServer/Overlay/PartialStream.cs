using System;
using System.Text;
using static Hexad.OneServer.ReplyText;

namespace Hexad.OneServer;

/// <summary>Follows additions to a large stream. They go to an excerpt that has only the last id of the original.</summary>
internal sealed class PartialStream(string key, OverlayStore store) : PartialValue
{
    private readonly string _excerpt = ExcerptName(key);

    // Null after an addition that may have trimmed it.
    private long? _count = IntegerOf(store.Read(["XLEN", key])!);

    public override bool IsGone => false;

    public override string? Run(string[] call)
    {
        if (call[0] == "XLEN") return _count is { } count ? Integer(count) : null;
        // An idempotent addition depends on the earlier ones.
        bool isIdempotent = Array.Exists(call, static argument => argument.StartsWith("IDMP", StringComparison.OrdinalIgnoreCase));
        if (call[0] != "XADD" || isIdempotent || !(store.Copy(_excerpt).Found || TryCreateExcerpt())) return null;
        string? reply = store.Run(["XADD", _excerpt, .. call[2..]]);
        if (reply is ['$', ..]) _count = call[2] is ['*' or (>= '0' and <= '9'), ..] ? _count + 1 : null;
        return reply;
    }

    private bool TryCreateExcerpt()
    {
        if (store.Read(["XINFO", "STREAM", key]) is not { } info) return false;
        string lastId = TextOf(RawReply.FieldOf(Encoding.Latin1.GetBytes(info), "last-generated-id"u8));
        return store.Run(["XADD", _excerpt, lastId, "", ""]) is ['$', ..];
    }
}
