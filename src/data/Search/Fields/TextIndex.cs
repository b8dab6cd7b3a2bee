using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Search;

/// <summary>A TEXT field of one document, with the rules by which it is read.</summary>
internal readonly record struct TextSource(IndexDefinition Definition, FieldDefinition Field, UInt128 Bit, string Language);

/// <summary>
/// Indexes the TEXT fields of a document together: <see cref="Read"/> for each, then <see cref="Commit"/>. A word also stands for its stem,
/// its sound and its synonym groups, at the same position. As RediSearch: stop words have no position, positions run on from field to
/// field, weights are cut to whole numbers of at least 1, and a stem has a fifth of the weight.
/// </summary>
internal sealed class TextIndex(SearchIndex index, IndexMemory memory)
{
    /// <summary>The distance between the values of a JSON array, which keeps phrases within one.</summary>
    private const int ValueGap = 100;

    private const int MaxWeight = 1 << 20, MinSoundBytes = 3, KeptItems = 16_384, FieldBits = 128;

    private readonly PagedList<Found> _found = new();
    private readonly PagedList<(int Position, int Next)> _occurrences = new();
    private readonly GrowableBuffer _positions = new();
    private readonly GrowableBuffer _posting = new();
    private int _position;
    private int _maxFrequency;
    private long _length;

    private record struct Found(int Term, UInt128 Fields, long Frequency, int First, int Last);

    public TermDictionary Words { get; } = new(memory, index.Hasher, isText: true);

    /// <summary>The weights of the fields, for <see cref="Posting.Frequency"/>.</summary>
    public int[] WordWeights { get; } = new int[FieldBits];

    public int[] StemWeights { get; } = new int[FieldBits];

    public static void Reset<T>(List<T> buffer)
    {
        buffer.Clear();
        if (buffer.Capacity > KeptItems) buffer.Capacity = 0;
    }

    public void Define(FieldDefinition field, UInt128 bit)
    {
        int number = (int)UInt128.TrailingZeroCount(bit);
        if (number < FieldBits) (WordWeights[number], StemWeights[number]) = (Whole(field.Weight), Whole(field.Weight / 5));
    }

    /// <summary>
    /// The frequency that a stem would have with the weights of words. A posting of several fields does not say which of them have the
    /// repeats, so those count for the field that gains the least.
    /// </summary>
    public double WholeFrequencyOfStem(Posting posting)
    {
        if (!posting.IsLong) return posting.Frequency(WordWeights);
        posting.ReadLong(out int repeats, out UInt128 fields);
        double once = 0, gain = MaxWeight;
        for (; fields != 0; fields &= fields - 1)
        {
            int number = (int)UInt128.TrailingZeroCount(fields);
            (once, repeats) = (once + WordWeights[number], repeats - StemWeights[number]);
            gain = Math.Min(gain, (double)WordWeights[number] / Math.Max(1, StemWeights[number]));
        }

        return once + Math.Max(0, repeats) * gain;
    }

    public void Read(FieldDefinition field, UInt128 bit, FieldValues values, string language)
    {
        var source = new TextSource(index.Definition, field, bit, language);
        for (int i = 0, count = values.ItemCount; i < count; i++)
        {
            BeginValue(source, i, values.ItemText(i).IsEmpty);
            ReadWords(source, values.ItemText(i), int.MaxValue);
        }
    }

    public (int Length, int MaxFrequency) Commit(int document)
    {
        for (int i = 0; i < _found.Count; i++) Words.AddPosting(_found[i].Term, document, PostingOf(_found[i]));
        Words.FinishDocument(document, index.Scratch);
        return EndDocument();
    }

    /// <summary>
    /// The steps for a <see cref="Backlog"/> that replace the text of a document in another dictionary. This object serves as the draft,
    /// because other documents change that dictionary between the steps.
    /// </summary>
    public IEnumerable<int> Replace(TermDictionary words, int document, List<(TextSource, IEnumerable<ReadOnlyMemory<byte>>)> fields)
    {
        foreach (int units in words.RemoveInSteps(document)) yield return units;
        foreach ((TextSource source, IEnumerable<ReadOnlyMemory<byte>> texts) in fields)
        {
            foreach ((int i, ReadOnlyMemory<byte> text) in texts.Index())
            {
                BeginValue(source, i, text.IsEmpty);
                for (int at = 0; at < text.Length; at += ReadWords(source, text.Span[at..], Backlog.StepItems)) yield return 2;
                yield return 1;
            }
        }

        var added = new DocumentSet();
        for (int i = 0; i < _found.Count; i++)
        {
            words.AddPosting(Words.TextOf(_found[i].Term), document, PostingOf(_found[i]), added);
            yield return 1 + _posting.Length / 256;
        }

        foreach (int units in words.FinishInSteps(document, added)) yield return units;
        (int length, int maxFrequency) = EndDocument();
        DocumentTable documents = index.Documents;
        if (documents.IsLive(document)) documents.SetWeights(document, new(documents.WeightsOf(document).Score, length, maxFrequency));
        for (var step = new SliceBudget(Backlog.StepItems); !Words.FreeSlice(ref step); step = new(Backlog.StepItems)) yield return 1;
    }

    private void BeginValue(in TextSource source, int position, bool isEmpty)
    {
        if (position > 0) _position += ValueGap - 1;
        if (isEmpty && source.Field.Has(FieldOptions.IndexEmpty))
            NoteWord(Words.FindOrAdd(default), source.Bit, Whole(source.Field.Weight));
    }

    // Returns the number of bytes that it has passed.
    private int ReadWords(in TextSource source, ReadOnlySpan<byte> text, int maxWords)
    {
        (IndexDefinition definition, FieldDefinition field, UInt128 bit, string language) = source;
        int weight = Whole(field.Weight), stemWeight = Whole(field.Weight / 5);
        int minStemBytes = field.Has(FieldOptions.NoStem) ? int.MaxValue : index.MinStemLength;
        bool isOwnLanguage = language == definition.Language;
        var tokens = new Tokenizer(text, index.Scratch, definition.BreaksOf(language));
        for (; maxWords > 0; maxWords--)
        {
            if (!tokens.MoveNext()) return text.Length;
            ReadOnlySpan<byte> word = tokens.Word;
            int term = Words.Find(word);
            if (term < 0 && definition.IsStopWord(word)) continue;
            if (term < 0) term = Words.Add(word);
            NoteWord(term, bit, weight);
            int stem = word.Length < minStemBytes ? term : isOwnLanguage ? KeptStemOf(term, word, language) : StemOf(term, word, language);
            if (stem != term) Note(stem, bit, stemWeight);
            foreach (byte[] group in definition.GroupsOf(word)) Note(Words.FindOrAdd(group), bit, weight);
            if (field.Phonetic is null || word.Length < MinSoundBytes) continue;
            if (index.Analyzer.SoundOf(word) is { Length: > 1 } sound) Note(Words.FindOrAdd(sound), bit, weight);
        }

        return tokens.End;
    }

    // Valid until the next call.
    private ReadOnlySpan<byte> PostingOf(in Found found)
    {
        bool hasPositions = !index.Definition.Has(IndexOptions.NoOffsets);
        _positions.Clear();
        _posting.Clear();
        for (int at = hasPositions ? found.First : -1, previous = 0; at >= 0; (previous, at) = _occurrences[at])
        {
            _positions.Advance(Varint.Write(_positions.Reserve(Varint.MaxBytes), (uint)(_occurrences[at].Position - previous)));
        }

        int frequency = int.CreateSaturating(found.Frequency);
        Posting.Write(_posting, found.Fields, frequency, _positions.Written, mayBeShort: hasPositions || found.First == found.Last);
        _maxFrequency = Math.Max(_maxFrequency, frequency);
        return _posting.Written;
    }

    private (int Length, int MaxFrequency) EndDocument()
    {
        (int, int) weights = (int.CreateSaturating(_length), _maxFrequency);
        (_position, _length, _maxFrequency) = (0, 0, 0);
        _found.Clear();
        _occurrences.Clear();
        _positions.Dispose();
        _posting.Dispose();
        return weights;
    }

    private static int Whole(double weight) => (int)Math.Clamp(weight, 1, MaxWeight);

    private int KeptStemOf(int term, ReadOnlySpan<byte> word, string language)
    {
        if (Words[term].Stem != 0) return Words[term].Stem - 1;
        int stem = StemOf(term, word, language);
        Words[term].Stem = stem + 1;
        if (stem != term) Words[stem].Holders++;
        return stem;
    }

    private int StemOf(int term, ReadOnlySpan<byte> word, string language)
    {
        ReadOnlySpan<byte> stem = index.Analyzer.StemOf(language, word);
        return stem[1..].SequenceEqual(word) ? term : Words.FindOrAdd(stem);
    }

    private void NoteWord(int term, UInt128 bit, int weight)
    {
        _position++;
        _length += weight;
        Note(term, bit, weight);
    }

    private void Note(int term, UInt128 bit, int weight)
    {
        int at = _occurrences.Count;
        _occurrences.Add((_position, -1));
        ref int place = ref Words[term].Place;
        if (place == 0)
        {
            _found.Add(new(term, bit, weight, at, at));
            place = _found.Count;
            return;
        }

        ref Found found = ref _found[place - 1];
        _occurrences[found.Last].Next = at;
        (found.Fields, found.Frequency, found.Last) = (found.Fields | bit, found.Frequency + weight, at);
    }
}
