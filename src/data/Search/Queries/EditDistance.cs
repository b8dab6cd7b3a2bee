using System;
using System.Buffers;
using System.Text;

namespace Hexad.Search;

/// <summary>Levenshtein's distance, in characters. Only the band around the diagonal is computed, so the cost is linear.</summary>
public static class EditDistance
{
    private const int StackItems = 64;

    public static bool IsWithin(ReadOnlySpan<byte> a, ReadOnlySpan<byte> b, int max)
    {
        if (Math.Abs(a.Length - b.Length) > 4 * max) return false;
        if (Ascii.IsValid(a) && Ascii.IsValid(b)) return Compare(a, b, max);
        return Compare(Decode(a, stackalloc int[StackItems]), Decode(b, stackalloc int[StackItems]), max);
    }

    private static ReadOnlySpan<int> Decode(ReadOnlySpan<byte> text, Span<int> room)
    {
        if (text.Length > room.Length) room = new int[text.Length];
        int count = 0;
        for (int used; !text.IsEmpty; text = text[used..])
        {
            room[count++] = Rune.DecodeFromUtf8(text, out Rune rune, out used) == OperationStatus.Done ? rune.Value : -text[0];
        }

        return room[..count];
    }

    private static bool Compare<T>(ReadOnlySpan<T> a, ReadOnlySpan<T> b, int max) where T : IEquatable<T>
    {
        if (Math.Abs(a.Length - b.Length) > max) return false;
        Span<int> row = b.Length < StackItems ? stackalloc int[StackItems] : new int[b.Length + 1];
        for (int j = 0; j <= b.Length; j++) row[j] = j;
        for (int i = 1; i <= a.Length; i++)
        {
            int first = Math.Max(1, i - max), diagonal = row[first - 1], best = row[first - 1] = i;
            for (int j = first; j <= Math.Min(b.Length, i + max); j++)
            {
                int cost = Math.Min(diagonal + (a[i - 1].Equals(b[j - 1]) ? 0 : 1), Math.Min(row[j], row[j - 1]) + 1);
                (diagonal, row[j], best) = (row[j], cost, Math.Min(best, cost));
            }

            if (best > max) return false;
        }

        return row[b.Length] <= max;
    }
}
