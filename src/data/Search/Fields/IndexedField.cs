using System;
using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Search;

/// <summary>What an index keeps for one field of its schema.</summary>
internal sealed class IndexedField(FieldDefinition definition, DocumentReader.Selector selector, IndexMemory memory, IndexMemory sortMemory)
{
    public FieldDefinition Definition => definition;

    public DocumentReader.Selector Selector => selector;

    public IndexMemory Memory => memory;

    public FieldIndex? Index { get; init; }

    public UInt128 TextBit { get; init; }

    /// <summary>For each document that has the field, a hash of the values that are indexed.</summary>
    public SparseArray<ulong> Fingerprints { get; } = new(memory);

    public ByteColumn? SortTexts { get; } =
        definition.Has(FieldOptions.Sortable) && definition.Type != FieldType.Numeric ? new(sortMemory) : null;

    public IndexFailures Failures { get; set; }

    /// <summary>The values of the document that is being indexed.</summary>
    public FieldValues Values { get; } = new();

    public ulong NewFingerprint { get; set; }

    /// <summary>The bytes of its text, tags or numbers.</summary>
    public long NewBytes { get; set; }

    /// <summary>With 0, the document lacks the field.</summary>
    public void SetFingerprint(int document, ulong fingerprint)
    {
        if (fingerprint == 0) Fingerprints.Remove(document);
        else Fingerprints.Reach(document) = fingerprint;
    }

    /// <summary>Keeps the first of the <see cref="Values"/> for sorting.</summary>
    public void SetSortText(int document, GrowableBuffer scratch)
    {
        if (Values.ItemCount == 0) SortTexts!.Clear(document);
        else if (definition.Has(FieldOptions.Unnormalized)) SortTexts!.Set(document, Values.ItemText(0));
        else SortTexts!.Set(document, Tokenizer.Fold(Values.ItemText(0), scratch));
    }

    /// <summary>Copies that value at once, and returns the steps for a <see cref="Backlog"/> that keep it.</summary>
    public IEnumerable<int> SetSortTextInSteps(int document) =>
        SetSortText(document, Values.ItemCount == 0 ? null : Values.ItemText(0).ToArray());

    private IEnumerable<int> SetSortText(int document, byte[]? text)
    {
        const int StepBytes = 4096, MaxCharacterBytes = 4;
        if (text is null) SortTexts!.Clear(document);
        else if (definition.Has(FieldOptions.Unnormalized)) SortTexts!.Set(document, text);
        if (text is null || definition.Has(FieldOptions.Unnormalized)) yield break;
        using var folded = new GrowableBuffer();
        for (int start = 0, end; start < text.Length; start = end)
        {
            end = Math.Min(start + StepBytes, text.Length);
            while (end < Math.Min(start + StepBytes + MaxCharacterBytes, text.Length) && (text[end] & 0xC0) == 0x80) end++;
            folded.Advance(CaseFolding.Fold(text.AsSpan(start..end), folded.Reserve(CaseFolding.MaxGrowth * (end - start))));
            yield return Backlog.StepItems;
        }

        SortTexts!.Set(document, folded.Written);
    }
}
