using System;
using System.Collections.Generic;
using Hexad.Wire;

namespace Hexad.Search;

/// <summary>
/// A <see cref="TermDictionary"/> in a snapshot: its blocks as they are, then the terms of each document.
///
/// <code>
/// part   [0] ([term][text][count][block] …) …    or    [1] ([document][terms]) …
/// </code>
///
/// Loading checks every block, and that both directions list the same pairs, because removal relies on that.
/// </summary>
internal sealed class DictionaryImage(TermDictionary terms, DocumentTable documents)
{
    private const int OfTerms = 0, OfDocuments = 1;

    private ulong _balance;
    private int _nextTerm;
    private bool _hasUnknownDocuments;

    public IEnumerable<byte[]> Save()
    {
        var part = new FieldWriter();
        // What is added from now on belongs to changed documents.
        for (int term = 0, end = terms.End; term < end;)
        {
            for (part.Number(OfTerms); term < end && part.Length < IndexSaver.PartBytes; term++) Write(part, term);
            yield return part.Take();
        }

        for (int document = 0, end = terms.TermsOfDocuments.End; document < end;)
        {
            for (part.Number(OfDocuments); document < end && part.Length < IndexSaver.PartBytes; document++)
            {
                part.Number(document);
                part.Bytes(terms.TermsOfDocuments[document]);
            }

            yield return part.Take();
        }
    }

    public bool Load(ReadOnlySpan<byte> bytes)
    {
        var part = new FieldReader(bytes);
        for (int kind = part.UpTo(OfDocuments); part.HasMore;)
        {
            int number = part.UpTo(int.MaxValue - 1);
            ReadOnlySpan<byte> text = part.Bytes();
            if (kind == OfTerms && !TryLoadTerm(number, text, ref part)) return false;
            if (kind == OfDocuments && !text.IsEmpty && documents.IsLive(number)) terms.TermsOfDocuments.Set(number, text);
        }

        return part.IsComplete;
    }

    public bool FinishLoad(DocumentSet kept)
    {
        if (_hasUnknownDocuments || kept.Count < documents.Count) DropAllBut(kept);
        ulong balance = _balance;
        for (int document = 0; document < terms.TermsOfDocuments.End; document++)
        {
            if (!kept.Has(document)) terms.TermsOfDocuments.Clear(document);
            ReadOnlySpan<byte> list = terms.TermsOfDocuments[document];
            for (int at = 0, term = 0; at < list.Length;) balance -= Mix(term += (int)Varint.Read(list, ref at), document);
        }

        return balance == 0;
    }

    private static ulong Mix(int term, int document)
    {
        ulong mixed = ~((ulong)(uint)term << 32 | (uint)document) * 0x9E3779B97F4A7C15;
        return mixed * (mixed >> 29 | 1);
    }

    // An unused number is written too, so that the memory of a loaded index is in proportion to the bytes read.
    private void Write(FieldWriter part, int term)
    {
        int blocks = terms.CountOf(term) == 0 ? 0 : terms[term].Postings.BlockCount;
        part.Number(term);
        part.Bytes(terms.TextOf(term));
        part.Number(blocks);
        for (int i = 0; i < blocks; i++) part.Bytes(terms[term].Postings.BytesOf(i));
    }

    private bool TryLoadTerm(int term, ReadOnlySpan<byte> text, ref FieldReader part)
    {
        if (term != _nextTerm++) return false;
        int blocks = part.Count();
        // A term that went and came back during the snapshot is there twice, both times with changed documents only.
        bool isWanted = blocks > 0 && terms.Find(text) < 0;
        if (isWanted) terms.AddAt(term, text);
        for (; blocks > 0; blocks--)
        {
            ReadOnlySpan<byte> block = part.Bytes();
            if (isWanted && !TryLoadBlock(term, block)) return false;
        }

        return true;
    }

    private bool TryLoadBlock(int term, ReadOnlySpan<byte> block)
    {
        ref PostingList list = ref terms[term].Postings;
        long document = 0, previous = list.LastDocument;
        int count = 0;
        ulong sum = 0;
        for (int at = 0; at < block.Length; count++, previous = document)
        {
            int start = at;
            document += (long)Varint.Read(block, ref at);
            if (at >= block.Length || at - start > 5 || document <= previous || document >= PostingCursor.End) return false;
            int length = Posting.CheckedLength(block[at..]);
            if (length == 0) return false;
            at += length;
            sum += Mix(term, (int)document);
            if (!documents.IsLive((int)document)) _hasUnknownDocuments = true;
        }

        if (count == 0) return false;
        list.AddBlock(terms.Memory, block, count, (int)document);
        terms.PostingCount += count;
        _balance += sum;
        return true;
    }

    private void DropAllBut(DocumentSet kept)
    {
        var dropped = new List<int>();
        for (int term = 0; term < terms.End; term++, dropped.Clear())
        {
            for (PostingCursor cursor = terms.Open(term); cursor.Document != PostingCursor.End; cursor.Advance())
            {
                if (!kept.Has(cursor.Document)) dropped.Add(cursor.Document);
            }

            foreach (int document in dropped)
            {
                terms.RemovePosting(term, document);
                _balance -= Mix(term, document);
            }
        }
    }
}
