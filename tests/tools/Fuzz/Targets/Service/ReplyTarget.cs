using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;

namespace Hexad.Fuzz.Targets;

/// <summary>
/// The bytes of the replies that tools read, and of the requests to a machine's service. They mean the same however they are cut, and take
/// memory in proportion to their number.
/// </summary>
internal sealed class ReplyTarget : FuzzTarget
{
    private const int FixedBytes = 256 * 1024, BytesPerByte = 100;

    private static readonly string[] Examples =
    [
        "*3\r\n$8\r\nANNOUNCE\r\n$3\r\nkey\r\n$9\r\n127.0.0.4\r\n",
        "+OK\r\n-ERR no\r\n:-7\r\n$-1\r\n*-1\r\n_\r\n,1.5\r\n#t\r\n(12345678901234567890\r\n=7\r\ntxt:abc\r\n!3\r\nERR\r\n",
        "|1\r\n+ttl\r\n:9\r\n%1\r\n+key\r\n~2\r\n:1\r\n>1\r\n*0\r\n",
        "%9223372036854775807\r\n", "%2000\r\n", "$70000\r\n", string.Concat(Enumerable.Repeat("*9999\r\n", 600)),
    ];

    public override string Name => "reply";

    public override void Run(ReadOnlySpan<byte> bytes)
    {
        byte[] input = bytes.ToArray();
        long before = GC.GetAllocatedBytesForCurrentThread();
        List<Reply> whole = Read([input], takesHeaders: false);
        Must(GC.GetAllocatedBytesForCurrentThread() - before < FixedBytes + (BytesPerByte * input.Length), "memory follows the input");
        byte[][] pieces = [.. input.Chunk(1 + DiceOf(bytes).Below(16))];
        Must(Describe(whole) == Describe(Read(pieces, takesHeaders: false)), "pieces read as the whole does");
        Read(pieces, takesHeaders: true);
    }

    protected override IEnumerable<byte[]> OwnSeeds() => Examples.Select(Encoding.ASCII.GetBytes);

    /// <summary>The replies, and at the end the error of bytes that are none.</summary>
    private static List<Reply> Read(byte[][] pieces, bool takesHeaders)
    {
        var reader = new ReplyReader();
        List<Reply> replies = [];
        try
        {
            foreach (byte[] piece in pieces)
            {
                reader.Append(piece);
                if (takesHeaders && reader.TryTakeHeader(out _, out int length)) Must(length > 0, "a length is positive");
                while (reader.TryRead(out Reply reply)) replies.Add(reply);
            }
        }
        catch (ProtocolException e)
        {
            replies.Add(Reply.Scalar(ReplyKind.Error, e.Message));
        }

        return replies;
    }

    private static string Describe(IEnumerable<Reply> replies) => string.Join(' ', replies.Select(static reply =>
        $"{reply.Kind} {reply.Text} {reply.Integer} ({Describe(reply.Elements)}) ({Describe(reply.Attribute?.Elements ?? [])})"));
}
