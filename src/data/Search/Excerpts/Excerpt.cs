using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.Search.Excerpts;

/// <summary>
/// The matched words of one text. It is split anew, so the index keeps no offsets for this. Matches that are close form a fragment, and
/// the fragments with the most different words make the summary.
/// </summary>
internal sealed class Excerpt
{
    private const int MaxHits = 65_536, MaxGapWords = 8, BytesPerWord = 6;

    private readonly byte[] _text;
    private readonly Tags _tags;
    private readonly WordBreaks _breaks;
    private readonly List<List<Hit>> _fragments = [];
    private readonly List<byte> _output = [];

    public Excerpt(byte[] text, Tags tags, IndexDefinition definition, WordBreaks breaks, Func<ReadOnlySpan<byte>, bool> isMatchedWord)
    {
        (_text, _tags, _breaks) = (text, tags, breaks);
        using var scratch = new GrowableBuffer();
        int position = 0, hits = 0;
        for (var words = new Tokenizer(text, scratch, _breaks); hits < MaxHits && words.MoveNext();)
        {
            if (definition.IsStopWord(words.Word)) continue;
            position++;
            if (!isMatchedWord(words.Word)) continue;
            if (hits++ == 0 || position - _fragments[^1][^1].Position > MaxGapWords) _fragments.Add([]);
            _fragments[^1].Add(new(words.Start, words.End, position, Murmur.Hash64(words.Word, 0)));
        }
    }

    private readonly record struct Hit(int Start, int End, int Position, ulong Word);

    public byte[] Whole()
    {
        Write(0, _text.Length, _fragments.SelectMany(static hits => hits), squeezes: false);
        return [.. _output];
    }

    public byte[] Summarize(Summary summary)
    {
        if (_fragments.Count == 0) WriteStart(((long)summary.Words * summary.Fragments + 1) * BytesPerWord);
        List<Hit>[] best = [.. _fragments.OrderByDescending(static hits => hits.DistinctBy(static hit => hit.Word).Count())
            .Take(summary.Fragments).OrderBy(static hits => hits[0].Start)];
        for (int i = 0; i < best.Length; i++)
        {
            (Hit first, Hit last) = (best[i][0], best[i][^1]);
            int spareWords = summary.Words - (last.Position - first.Position + 1 - best[i].Count), reach = spareWords / 2 * BytesPerWord;
            int start = first.Start, end = last.End;
            if (spareWords > 0)
            {
                // As Redis: the context loses the word at each of its ends, even if that is the first or the last of the text.
                start = PastWord(Math.Max(start - reach, i == 0 ? 0 : best[i - 1][^1].End), start, 1);
                end = PastWord(Math.Min(end + reach, i + 1 == best.Length ? _text.Length - 1 : best[i + 1][0].Start), end, -1) + 1;
            }

            Write(start, end, best[i], squeezes: true);
            _output.AddRange(summary.Separator);
        }

        return [.. _output];
    }

    private static bool IsBlank(byte letter) => letter is (byte)' ' or (>= (byte)'\t' and <= (byte)'\r');

    private void WriteStart(long bytes)
    {
        int end = bytes >= _text.Length ? _text.Length : PastWord((int)bytes - 1, -1, -1) + 1;
        Write(0, end, [], squeezes: true);
    }

    private int PastWord(int at, int limit, int step)
    {
        while ((limit - at) * step > 0 && Tokenizer.IsLetter(_text[at])) at += step;
        while ((limit - at) * step > 0 && !Tokenizer.IsLetter(_text[at])) at += step;
        return at;
    }

    private void Write(int start, int end, IEnumerable<Hit> hits, bool squeezes)
    {
        // Between ideographs, a limit may be within a character.
        while (end > 0 && end < _text.Length && (_text[end] & 0xC0) == 0x80) end++;
        int markedEnd = -1;
        foreach (Hit hit in hits)
        {
            Copy(start, hit.Start, squeezes);
            // Characters that touch share their tags.
            if (_breaks == WordBreaks.Unicode && hit.Start == markedEnd)
                CollectionsMarshal.SetCount(_output, _output.Count - _tags.Close.Length);
            else _output.AddRange(_tags.Open);
            markedEnd = hit.End;
            Copy(hit.Start, start = hit.End, squeezes);
            _output.AddRange(_tags.Close);
        }

        Copy(start, end, squeezes);
    }

    private void Copy(int start, int end, bool squeezes)
    {
        for (int i = start; i < end; i++)
        {
            if (!squeezes || !IsBlank(_text[i])) _output.Add(_text[i]);
            else if (i == start || !IsBlank(_text[i - 1])) _output.Add((byte)' ');
        }
    }
}
