using System;
using System.Collections.Generic;
using System.IO.Hashing;
using System.Linq;
using System.Runtime.InteropServices;
using Hexad.Wire;

namespace Hexad.Search;

/// <summary>The first number of a part of a saved index. From <see cref="FirstField"/> on, it names a field.</summary>
internal enum ImageSection
{
    Header,
    Documents,
    Text,
    Changed,
    FirstField,
}

/// <summary>
/// Saves an index in parts while writes go on. Nothing is frozen or copied for that: the last part lists the documents that have changed
/// meanwhile, and the loader drops them. The others come with their fingerprints, so the build that follows the loading indexes only what
/// differs from the keys. An image is therefore never wrong, however old it is.
/// </summary>
public sealed class IndexSaver : IDisposable
{
    internal const int PartBytes = 256 * 1024;

    // A change of the layout, of the tokenizer or of a stemmer needs a new number.
    private const int Format = 2;

    private readonly SearchIndex _index;
    private readonly DocumentSet _changed;
    private readonly IEnumerator<byte[]> _parts;
    private long _checksum;

    public IndexSaver(SearchIndex index)
    {
        _index = index;
        _changed = index.BeginChangeLog();
        _parts = Parts().GetEnumerator();
    }

    /// <summary>The next part; null after the last one.</summary>
    public byte[]? Next() => !_index.IsDropped && _parts.MoveNext() ? _parts.Current : null;

    public void Dispose()
    {
        _index.EndChangeLog(_changed);
        _parts.Dispose();
    }

    /// <summary>What an index must have in common with the one that was saved.</summary>
    internal static long SignatureOf(IndexDefinition definition)
    {
        long hash = Format;
        const IndexOptions Relevant = IndexOptions.NoOffsets | IndexOptions.UnicodeWords;
        foreach (byte[] argument in (definition with { Options = definition.Options & Relevant, Score = 1 }).ToArguments())
        {
            hash = (long)XxHash3.HashToUInt64(argument, hash);
        }

        return hash;
    }

    // A checksum continues that of the part before, so none can be missing.
    private byte[] Seal(ImageSection section, byte[] body)
    {
        var part = new FieldWriter();
        part.Number((int)section);
        part.Number(_checksum = (long)XxHash3.HashToUInt64(body, _checksum + (int)section));
        part.Bytes(body);
        return part.Take();
    }

    private IEnumerable<byte[]> Parts()
    {
        List<IEnumerable<byte[]>?> images = _index.Fields.ConvertAll(field => field.Index is null ? [] : field.Index.Save());
        List<IndexedField> saved = [.. _index.Fields.Where((_, i) => images[i] is not null)];
        var body = new FieldWriter();
        body.Number(SignatureOf(_index.Definition));
        body.Number((long)_index.Seed);
        foreach (IEnumerable<byte[]>? image in images) body.Number(image is null ? 0 : 1);
        yield return Seal(ImageSection.Header, body.Take());
        for (int document = 0, end = _index.Documents.End; document < end;)
        {
            while (document < end && body.Length < PartBytes) Write(body, document++, saved);
            yield return Seal(ImageSection.Documents, body.Take());
        }

        foreach (byte[] part in new DictionaryImage(_index.Words, _index.Documents).Save()) yield return Seal(ImageSection.Text, part);
        for (int i = 0; i < images.Count; i++)
        {
            foreach (byte[] part in images[i] ?? []) yield return Seal(ImageSection.FirstField + i, part);
        }

        yield return Seal(ImageSection.Changed, MemoryMarshal.AsBytes(_changed.Words).ToArray());
    }

    private void Write(FieldWriter body, int document, List<IndexedField> fields)
    {
        DocumentTable documents = _index.Documents;
        bool isWritten = documents.IsLive(document) && !_changed.Has(document);
        body.Number(isWritten ? 1 : 0);
        if (!isWritten) return;
        body.Bytes(documents.KeyOf(document));
        body.Number(documents.WeightsOf(document).Length);
        body.Number(documents.WeightsOf(document).MaxFrequency);
        foreach (IndexedField field in fields) body.Number((long)field.Fingerprints.Get(document));
    }
}

/// <summary>
/// Fills an empty index with the parts of an <see cref="IndexSaver"/>. After a failure the index can only be freed. After success every
/// key needs an update, and the index a sweep.
/// </summary>
public sealed class IndexLoader(SearchIndex index)
{
    private readonly DictionaryImage _text = new(index.Words, index.Documents);
    private List<IndexedField>? _saved;
    private byte[]? _changed;
    private long _checksum;
    private int _nextDocument;
    private bool _hasFailed;

    public bool Add(ReadOnlySpan<byte> bytes)
    {
        var part = new FieldReader(bytes);
        var section = (ImageSection)part.UpTo((int)ImageSection.FirstField + index.Fields.Count - 1);
        long checksum = part.Number();
        ReadOnlySpan<byte> body = part.Bytes();
        _checksum = (long)XxHash3.HashToUInt64(body, _checksum + (int)section);
        _hasFailed = _hasFailed || !part.IsComplete || checksum != _checksum || !TryLoad(section, body);
        return !_hasFailed;
    }

    public bool Finish()
    {
        if (_hasFailed || _saved is null || _changed is null) return false;
        DocumentTable documents = index.Documents;
        ReadOnlySpan<ulong> changed = MemoryMarshal.Cast<byte, ulong>(_changed);
        var kept = new DocumentSet(documents.End);
        for (int i = 0; i < documents.Live.Length; i++) kept.AddWord(i, documents.Live[i] & ~(i < changed.Length ? changed[i] : 0));
        if (!_text.FinishLoad(kept) || _saved.Exists(field => field.Index?.FinishLoad(kept) == false)) return false;
        for (int document = 0; document < documents.End; document++)
        {
            if (kept.Has(document) || !documents.IsLive(document)) continue;
            foreach (IndexedField field in _saved) field.Fingerprints.Remove(document);
            documents.Remove(document);
        }

        return true;
    }

    private bool TryLoad(ImageSection section, ReadOnlySpan<byte> body)
    {
        if (_saved is null) return section == ImageSection.Header && TryLoadHeader(new FieldReader(body));
        if (section == ImageSection.Changed) _changed = body.ToArray();
        return section switch
        {
            ImageSection.Header => false,
            ImageSection.Documents => TryLoadDocuments(new FieldReader(body), _saved),
            ImageSection.Text => _text.Load(body),
            ImageSection.Changed => true,
            _ => index.Fields[section - ImageSection.FirstField] is var field && _saved.Contains(field) && field.Index?.Load(body) == true,
        };
    }

    private bool TryLoadHeader(FieldReader body)
    {
        if (index.Documents.End > 0 || body.Number() != IndexSaver.SignatureOf(index.Definition)) return false;
        (index.Seed, _saved) = ((ulong)body.Number(), []);
        foreach (IndexedField field in index.Fields)
        {
            if (body.Number() != 0) _saved.Add(field);
        }

        return body.IsComplete;
    }

    private bool TryLoadDocuments(FieldReader body, List<IndexedField> fields)
    {
        for (; body.HasMore; _nextDocument++)
        {
            if (body.Number() == 0) continue;
            ReadOnlySpan<byte> key = body.Bytes();
            if (!index.Definition.Covers(key) || index.Documents.Find(key) >= 0) return false;
            index.Documents.AddAt(_nextDocument, key);
            index.Documents.SetWeights(_nextDocument, new((float)index.Definition.Score, body.UpTo(int.MaxValue), body.UpTo(int.MaxValue)));
            foreach (IndexedField field in fields) field.SetFingerprint(_nextDocument, (ulong)body.Number());
        }

        return body.IsComplete;
    }
}
