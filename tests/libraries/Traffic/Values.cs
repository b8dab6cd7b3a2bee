using System;

namespace Hexad.Traffic;

/// <summary>
/// Values that carry the id of their write: "ID", or "ID:SIZE:" and SIZE letters that depend on the id and on their offset, so that a
/// reader notices any byte that is missing, foreign or out of place.
/// </summary>
internal static class Values
{
    public static string Encode(long id, int size) => size == 0 ? $"{id}" : $"{id}:{size}:" + string.Create(size, id, Fill);

    /// <summary>Returns the id in a reply, or 0 for null.</summary>
    public static long Decode(Reply reply)
    {
        if (reply.IsNull) return 0;
        string[] parts = reply.Bulk.Split(':', 3);
        bool isIntact = long.TryParse(parts[0], out long id) && id > 0 && reply.Bulk == Encode(id, parts.Length == 3 ? parts[2].Length : 0);
        return isIntact ? id : throw reply.Unexpected("a value as it was written");
    }

    private static void Fill(Span<char> letters, long id)
    {
        uint state = (uint)id;
        for (int i = 0; i < letters.Length; i++)
        {
            state = (state * 1664525) + 1013904223;
            letters[i] = (char)('a' + (state >> 28));
        }
    }
}
