using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Structures;

namespace Hexad.Search;

/// <summary>A TAG field: values are split at the separator, trimmed and folded, and match as wholes.</summary>
internal sealed class TagIndex(SearchIndex index, IndexMemory memory, FieldDefinition definition) : FieldIndex, IManyValues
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
            for (int at = 0; at <= text.Length;)
            {
                if (TryTake(text, ref at, out ReadOnlySpan<byte> tag)) Note(Tags.FindOrAdd(tag));
            }
        }

        foreach (int tag in _found) Tags.AddPosting(tag, document, Posting.OfTag);
        Tags.FinishDocument(document, index.Scratch);
        TextIndex.Reset(_found);
    }

    public override void Remove(int document) => Tags.Remove(document);

    public long RemovalBytes(int document) => Tags.RemovalBytes(document);

    public IEnumerable<int> Replace(int document, FieldValues values) => Replace(document, values.CopyTexts());

    public override bool FreeSlice(ref SliceBudget budget) => Tags.FreeSlice(ref budget);

    public override IEnumerable<byte[]> Save() => Image.Save();

    public override bool Load(ReadOnlySpan<byte> part) => Image.Load(part);

    public override bool FinishLoad(DocumentSet kept) => Image.FinishLoad(kept);

    public override ulong Digest(DocumentTable documents) => Tags.Digest(documents);

    private IEnumerable<int> Replace(int document, IEnumerable<ReadOnlyMemory<byte>> texts)
    {
        foreach (int units in Tags.RemoveInSteps(document)) yield return units;
        var added = new DocumentSet();
        foreach (ReadOnlyMemory<byte> text in texts)
        {
            for (int at = 0; at <= text.Length;)
            {
                if (TryTake(text.Span, ref at, out ReadOnlySpan<byte> tag)) Tags.AddPosting(tag, document, Posting.OfTag, added);
                yield return 1;
            }
        }

        foreach (int units in Tags.FinishInSteps(document, added)) yield return units;
    }

    // Passes a value and its separator. Returns whether it is a tag, which is valid until the scratch buffer is used again.
    private bool TryTake(ReadOnlySpan<byte> text, scoped ref int at, out ReadOnlySpan<byte> tag)
    {
        tag = text[at..];
        if (definition.Separator != 0 && tag.IndexOf(definition.Separator) is >= 0 and int length) tag = tag[..length];
        at += tag.Length + 1;
        if (definition.Separator != 0) tag = tag[Ascii.Trim(tag)];
        if (!definition.Has(FieldOptions.CaseSensitive)) tag = Tokenizer.Fold(tag, index.Scratch);
        return !tag.IsEmpty || definition.Has(FieldOptions.IndexEmpty);
    }

    private void Note(int tag)
    {
        if (Tags[tag].Place != 0) return;
        _found.Add(tag);
        Tags[tag].Place = _found.Count;
    }
}
