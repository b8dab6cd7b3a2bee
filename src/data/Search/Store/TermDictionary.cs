using System;
using System.Collections.Generic;
using System.IO.Hashing;
using Hexad.Core;
using Hexad.Structures;
using Hexad.Wire;

namespace Hexad.Search;

/// <summary>The first byte of a term that is derived from a word. No word has a control character there.</summary>
public enum TermKind : byte
{
    Word,
    Stem,
    Sound,
    Synonym,
}

/// <summary>
/// An inverted index: the words of all TEXT fields, or the tags of one field, each with its documents. It also lists the terms of each
/// document, in one or two bytes each, so that a document is removed at once and without its old text. A term goes with its last document.
/// </summary>
public sealed class TermDictionary
{
    private readonly NumberedNames _names;
    private readonly SparseArray<Term> _terms;
    private readonly List<int> _added = [];
    private int _freedCount;

    internal TermDictionary(IndexMemory memory, KeyHasher hasher, bool isText)
    {
        (Memory, IsText) = (memory, isText);
        (_names, _terms, ByStart, TermsOfDocuments) = (new(memory, hasher), new(memory), new(memory), new(memory));
    }

    internal struct Term
    {
        public PostingList Postings;

        /// <summary>The stem in the index's language, plus one; 0 while it is unknown. A word may be its own stem.</summary>
        public int Stem;

        /// <summary>The number of other terms whose stem this is.</summary>
        public int Holders;

        /// <summary>While a document is being added: the term's place in it, plus one.</summary>
        public int Place;
    }

    public int Count => _names.Count;

    /// <summary>All numbers of terms are less than this.</summary>
    public int End => _terms.End;

    internal IndexMemory Memory { get; }

    internal bool IsText { get; }

    internal long PostingCount { get; set; }

    /// <summary>The words or tags by their first eight bytes.</summary>
    internal OrderedPairs ByStart { get; }

    /// <summary>For each document, the ascending numbers of its terms, as varints of differences.</summary>
    internal ByteColumn TermsOfDocuments { get; }

    internal ref Term this[int term] => ref _terms[term];

    /// <summary>The number of a term, or -1.</summary>
    public int Find(ReadOnlySpan<byte> text) => _names.Find(text);

    public ReadOnlySpan<byte> TextOf(int term) => _names[term];

    /// <summary>The number of documents with a term.</summary>
    public int CountOf(int term) => _terms.Get(term).Postings.Count;

    /// <summary>The same, within a scope.</summary>
    public int CountOf(int term, DocumentTable documents, SearchScope scope)
    {
        if (scope.MayRead is null && documents.IsWithin(scope.Slots)) return CountOf(term);
        int count = 0;
        for (PostingCursor cursor = Open(term); cursor.Document != PostingCursor.End; cursor.Advance())
        {
            if (scope.Has(documents, cursor.Document)) count++;
        }

        return count;
    }

    /// <summary>Whether a number stands for a word or a tag that a document has.</summary>
    public bool IsWord(int term) => _names.Has(term) && KindOf(TextOf(term)) == TermKind.Word;

    internal TermKind KindOf(ReadOnlySpan<byte> text) =>
        IsText && text is [<= (byte)TermKind.Synonym, ..] ? (TermKind)text[0] : TermKind.Word;

    internal static ulong StartOf(ReadOnlySpan<byte> text, byte padding = 0)
    {
        ulong start = 0;
        for (int i = 0; i < sizeof(ulong); i++) start = start << 8 | (i < text.Length ? text[i] : padding);
        return start;
    }

    internal PostingCursor Open(int term, int first = 0) => _terms.Has(term) ? new(ref _terms[term].Postings, first) : PostingCursor.Empty;

    /// <summary>Adds a term, for which the caller then adds a document.</summary>
    internal int Add(ReadOnlySpan<byte> text) => Enter(_names.Add(text));

    internal void AddAt(int term, ReadOnlySpan<byte> text) => Enter(_names.AddAt(term, text));

    internal int FindOrAdd(ReadOnlySpan<byte> text) => Find(text) is >= 0 and int term ? term : Add(text);

    /// <summary>Adds a posting. After the last one of a document, the caller calls <see cref="FinishDocument"/>.</summary>
    internal void AddPosting(int term, int document, ReadOnlySpan<byte> posting)
    {
        _terms[term].Postings.Add(Memory, document, posting);
        _terms[term].Place = 0;
        _added.Add(term);
        PostingCount++;
    }

    internal void FinishDocument(int document, GrowableBuffer scratch)
    {
        if (_added.Count == 0) return;
        _added.Sort();
        scratch.Clear();
        Span<byte> room = scratch.Reserve(_added.Count * Varint.MaxBytes / 2);
        int length = 0, previous = 0;
        foreach (int term in _added) (length, previous) = (length + Varint.Write(room[length..], (uint)(term - previous)), term);
        TermsOfDocuments.Set(document, room[..length]);
        TextIndex.Reset(_added);
    }

    internal void Remove(int document)
    {
        ReadOnlySpan<byte> terms = TermsOfDocuments[document];
        for (int at = 0, term = 0; at < terms.Length;) RemovePosting(term += (int)Varint.Read(terms, ref at), document);
        TermsOfDocuments.Clear(document);
    }

    /// <summary>See <see cref="IManyValues.RemovalBytes"/>.</summary>
    internal long RemovalBytes(int document) => 8L * TermsOfDocuments[document].Length;

    /// <summary>The steps of <see cref="Remove"/> for a <see cref="Backlog"/>.</summary>
    internal IEnumerable<int> RemoveInSteps(int document)
    {
        byte[] terms = TermsOfDocuments[document].ToArray();
        TermsOfDocuments.Clear(document);
        for (int at = 0, term = 0, count = 1; at < terms.Length; count++)
        {
            RemovePosting(term += (int)Varint.Read(terms, ref at), document);
            if (count % Backlog.StepItems == 0) yield return Backlog.StepItems;
        }
    }

    /// <summary>Adds a posting of a document that is added in steps, unless it is among those added so far.</summary>
    internal void AddPosting(ReadOnlySpan<byte> text, int document, ReadOnlySpan<byte> posting, DocumentSet added)
    {
        int term = FindOrAdd(text);
        if (added.Has(term)) return;
        _terms[term].Postings.Add(Memory, document, posting);
        added.Add(term);
        PostingCount++;
    }

    /// <summary>The last steps for such a document.</summary>
    internal IEnumerable<int> FinishInSteps(int document, DocumentSet added)
    {
        var list = new FieldWriter();
        for (int term = added.Next(0), previous = 0, count = 1; term >= 0; (previous, term) = (term, added.Next(term + 1)))
        {
            list.Number(term - previous);
            if (count++ % 256 == 0) yield return 1;
        }

        if (list.Length > 0) TermsOfDocuments.Set(document, list.Take());
    }

    internal void RemovePosting(int term, int document)
    {
        _terms[term].Postings.Remove(Memory, document);
        PostingCount--;
        DropIfUnused(term);
    }

    /// <summary>A sum over all postings that does not depend on the numbers of terms and documents.</summary>
    internal ulong Digest(DocumentTable documents)
    {
        ulong sum = 0;
        for (int term = 0; term < End; term++)
        {
            long seed = (long)XxHash3.HashToUInt64(TextOf(term));
            for (PostingCursor cursor = Open(term); cursor.Document != PostingCursor.End; cursor.Advance())
            {
                sum += XxHash3.HashToUInt64(cursor.Posting.Bytes, (long)XxHash3.HashToUInt64(documents.KeyOf(cursor.Document), seed));
            }
        }

        return sum;
    }

    internal bool FreeSlice(ref SliceBudget budget)
    {
        while (_terms.Count > 0)
        {
            // A term can have very many blocks, so each is a step of its own.
            int term = _freedCount++, blocks = _terms.Get(term).Postings.BlockCount;
            if (blocks > 0) _terms[term].Postings.Free(Memory);
            _terms.Remove(term);
            if (!budget.Spend(1 + blocks / 16)) return false;
        }

        _freedCount = 0;
        return _terms.FreeSlice(ref budget) && _names.FreeSlice(ref budget) && ByStart.FreeSlice(ref budget)
            && TermsOfDocuments.FreeSlice(ref budget);
    }

    private int Enter(int term)
    {
        _terms.Reach(term) = default;
        if (IsWord(term)) ByStart.Add(new(StartOf(TextOf(term)), term));
        return term;
    }

    private void DropIfUnused(int term)
    {
        if (_terms[term].Postings.Count > 0 || _terms[term].Holders > 0) return;
        if (IsWord(term)) ByStart.Remove(new(StartOf(TextOf(term)), term));
        _names.Unlink(term);
        _names.Release(term);
        int stem = _terms[term].Stem - 1;
        _terms.Remove(term);
        if (stem < 0 || stem == term) return;
        _terms[stem].Holders--;
        DropIfUnused(stem);
    }
}
