using Hexad.Calls;
using Hexad.Commands;
using Hexad.CrossShard;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>
/// TS.READ key + or $ with BLOCK. It is sent with the timestamp that these stand for at first, since it begins anew if its slot moves.
/// </summary>
internal static class SeriesPositions
{
    // The name, the key, the position, and BLOCK with its two numbers.
    private const int LeastWords = 6, Position = 2;

    public static bool IsRelative(CommandRow row, in Arguments call) =>
        row.Has(Traits.NamesNewestSample) && call.Count >= LeastWords && call[Position] is [(byte)'$' or (byte)'+'];

    /// <summary>The same command finds the newest sample, so the user needs no other permission.</summary>
    public static void Forward(Pipeline pipeline, ClientCall request)
    {
        (int slot, byte[][] words) = (request.Whole.Slot, request.Words);
        pipeline.ForwardBlocking(TransactionCall.Of(slot, request.Database, words[0], words[1], [(byte)'+']),
            newest => TransactionCall.Of(slot, request.Database, WithTimestamp(words, newest)));
    }

    private static byte[][] WithTimestamp(byte[][] words, byte[] newest)
    {
        var reader = new RespReader(newest);
        if (reader.Number() == 0 || reader.Number() == 0) words[Position] = [(byte)'-'];
        else if (reader.Number() is var time && words[Position] is [(byte)'+']) words[Position] = ClientCall.Word(time);
        else if (time < long.MaxValue) words[Position] = ClientCall.Word(time + 1);
        return words;
    }
}
