using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Structures;

namespace Hexad.Search;

/// <summary>A TAG field: values are split at the separator, trimmed and folded, and match as wholes.</summary>
internal sealed class TagIndex(SearchIndex index, IndexMemory memory, FieldDefinition definition) : FieldIndex
{
    private readonly List<int> _found = [];

    public TermDictionary Tags { get; } = new(memory, index.Hasher, isText: false);

    private DictionaryImage Image => field ??= new(Tags, index.Documents);

    public override string? Check(FieldValues values) => values.CheckTexts(allowsBooleans: true);

    public override void Add(int document, FieldValues values)
    {
        // A saved index may list tags for a document without a fingerprint.
        Tags.Remove(document);
        for (int i = 0, count = values.ItemCount; i < count; i++)
        {
            ReadOnlySpan<byte> text = values.ItemText(i);
            if (definition.Separator == 0) Note(text);
            else foreach (Range part in text.Split(definition.Separator)) Note(text[part][Ascii.Trim(text[part])]);
        }

        foreach (int tag in _found) Tags.AddPosting(tag, document, Posting.OfTag);
        Tags.FinishDocument(document, index.Scratch);
        TextIndex.Reset(_found);
    }

    public override void Remove(int document) => Tags.Remove(document);

    public override bool FreeSlice(ref SliceBudget budget) => Tags.FreeSlice(ref budget);

    public override IEnumerable<byte[]> Save() => Image.Save();

    public override bool Load(ReadOnlySpan<byte> part) => Image.Load(part);

    public override bool FinishLoad(DocumentSet kept) => Image.FinishLoad(kept);

    public override ulong Digest(DocumentTable documents) => Tags.Digest(documents);

    private void Note(ReadOnlySpan<byte> text)
    {
        if (text.IsEmpty && !definition.Has(FieldOptions.IndexEmpty)) return;
        int tag = Tags.FindOrAdd(definition.Has(FieldOptions.CaseSensitive) ? text : Tokenizer.Fold(text, index.Scratch));
        if (Tags[tag].Place != 0) return;
        _found.Add(tag);
        Tags[tag].Place = _found.Count;
    }
}
