using System;
using System.Collections.Generic;
using System.IO.Hashing;
using System.Linq;
using System.Runtime.InteropServices;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Search.Aggregation;
using Hexad.Structures;

namespace Hexad.Search;

/// <summary>The writes whose documents could not be indexed.</summary>
public readonly record struct IndexFailures(long Count, string? LastError, string? LastKey);

/// <summary>What an index keeps for one field of its schema.</summary>
internal sealed class IndexedField(FieldDefinition definition, DocumentReader.Selector selector, IndexMemory memory, IndexMemory sortMemory)
{
    public FieldDefinition Definition => definition;

    public DocumentReader.Selector Selector => selector;

    public IndexMemory Memory => memory;

    public FieldIndex? Index { get; init; }

    public UInt128 TextBit { get; init; }

    /// <summary>For each document, a hash of the values that are indexed; 0 if it lacks the field.</summary>
    public NativeArray<ulong> Fingerprints { get; } = new(memory);

    public ByteColumn? SortTexts { get; } =
        definition.Has(FieldOptions.Sortable) && definition.Type != FieldType.Numeric ? new(sortMemory) : null;

    public IndexFailures Failures { get; set; }

    /// <summary>The values of the document that is being indexed.</summary>
    public FieldValues Values { get; } = new();

    public ulong NewFingerprint { get; set; }
}

/// <summary>
/// One index on one node: data derived from the keys of database 0.
///
/// <code>
/// key ─▶ DocumentTable ─▶ document number ─▶ TextIndex (all TEXT fields), and a FieldIndex for each other field
/// </code>
///
/// <see cref="Update"/> makes the index agree with a key, whatever has happened to it. It touches only the fields whose fingerprints have
/// changed, and removes old entries at once, so there is no garbage to collect and all statistics are exact. For a large document it leaves
/// the words, tags and numbers to a <see cref="Backlog"/>.
/// </summary>
public sealed class SearchIndex
{
    private readonly ValueServices _services;
    private readonly DocumentReader _written;
    private readonly DocumentReader _lookedUp;
    private readonly FieldValues _lookedUpValues = new();
    private readonly List<DocumentSet> _changeLogs = [];
    private readonly List<DocumentSet> _additionLogs = [];
    private readonly Backlog _backlog = new();
    private readonly TextIndex _draft;
    private DocumentFilter? _filter;
    private ulong _textRules;

    public SearchIndex(IndexDefinition definition, ValueServices services, SearchSettings settings)
    {
        (_services, Definition, Settings, MinStemLength) = (services, definition, settings, settings.MinStemLength);
        Memory = new IndexMemory(services.Databases.Collections.Memory.Slabs);
        SortMemory = Memory.NewAccount();
        Documents = new DocumentTable(Memory.NewAccount(), Hasher, services.Databases.KeySlots);
        Text = new TextIndex(this, Memory.NewAccount());
        _draft = new TextIndex(this, Memory);
        (Reader, _written, _lookedUp) = (new(services, definition.On), new(services, definition.On), new(services, definition.On));
        Seed = Hasher.Hash("fingerprints"u8);
        Redefine(definition);
    }

    public IndexDefinition Definition { get; private set; }

    public SearchSettings Settings { get; }

    public IndexMemory Memory { get; }

    public long Bytes => Memory.Bytes;

    public DocumentTable Documents { get; }

    public DocumentReader Reader { get; }

    public TermDictionary Words => Text.Words;

    public IndexFailures Failures { get; private set; }

    /// <summary>Grows with every change, after which pointers into the index are void.</summary>
    public long Version { get; private set; }

    public bool IsDropped { get; private set; }

    /// <summary>Whether large documents wait for <see cref="WorkOff"/>.</summary>
    public bool HasBacklog => !_backlog.IsEmpty;

    internal List<IndexedField> Fields { get; } = [];

    internal TextIndex Text { get; }

    internal IndexMemory SortMemory { get; }

    internal KeyHasher Hasher => _services.Databases.Collections.Hasher;

    internal Analyzer Analyzer => Settings.Analyzer;

    internal int MinStemLength { get; }

    internal GrowableBuffer Scratch => Settings.Scratch;

    internal ulong Seed { get; set; }

    /// <summary>A bit for each dialect that a query has had.</summary>
    internal int UsedDialects { get; set; }

    /// <summary>Takes a definition with more fields or synonyms. A document gets them with its next <see cref="Update"/>.</summary>
    public void Redefine(IndexDefinition definition)
    {
        Definition = definition;
        for (int i = Fields.Count; i < definition.Fields.Count; i++)
        {
            FieldDefinition field = definition.Fields[i];
            IndexMemory account = Memory.NewAccount();
            Text.Define(field, definition.TextBitOf(i));
            Fields.Add(new IndexedField(field, _written.Prepare(field.Path), account, SortMemory)
            {
                Index = FieldIndexes.Create(this, i, field, account),
                TextBit = definition.TextBitOf(i),
            });
        }

        if (definition.Filter is not null) DocumentFilter.Parse(definition, out _filter);
        _textRules = (ulong)MinStemLength;
        foreach ((string term, string group) in definition.Synonyms) _textRules += HashOf(term, HashOf(group, 0));
    }

    /// <summary>Adds, changes or removes the document of a key.</summary>
    public void Update(ReadOnlySpan<byte> key)
    {
        Invariant.That(!IsDropped);
        if (!Definition.Covers(key)) return;
        int document = Documents.Find(key);
        if (!_written.Open(key) || _filter?.Accepts(key, _written) == false || !TryRead(document, out string language, out long bytes))
        {
            if (document >= 0) Remove(document);
            return;
        }

        if (document < 0) NoteAddition(document = Documents.Add(key));
        Documents.SetWeights(document, Documents.Weights[document] with { Score = ReadScore() });
        Documents.SetDeadline(document, _written.DeadlineMs);
        Change(document, language, bytes);
    }

    public void Remove(ReadOnlySpan<byte> key)
    {
        if (Documents.Find(key) is >= 0 and int document) Remove(document);
    }

    /// <summary>Updates the documents from a number on. Returns true after the last one.</summary>
    public bool Sweep(ref int cursor, ref SliceBudget budget)
    {
        while (cursor < Documents.End)
        {
            if (Documents.IsLive(cursor)) Update(Documents.KeyOf(cursor));
            cursor++;
            if (!budget.Spend()) break;
        }

        return cursor >= Documents.End;
    }

    /// <summary>Goes on with the changes of large documents. Returns whether none is left.</summary>
    public bool WorkOff(ref SliceBudget budget)
    {
        if (HasBacklog) Version++;
        return _backlog.Advance(ref budget);
    }

    /// <summary>
    /// Precedes each step of a query: takes out the keys and fields that have expired but still exist, and works off the backlog. Returns
    /// whether that is done.
    /// </summary>
    public bool Settle(ref SliceBudget budget)
    {
        while (Documents.FirstDue(_services.Databases.Now) is >= 0 and int document)
        {
            Update(Documents.KeyOf(document));
            if (!budget.Spend(8)) return false;
        }

        return WorkOff(ref budget);
    }

    /// <summary>Drops the index. Returns whether all of its memory is free.</summary>
    public bool FreeSlice(ref SliceBudget budget)
    {
        IsDropped = true;
        _backlog.Clear();
        foreach (IndexedField field in Fields)
        {
            field.Fingerprints.Free();
            if (field.Index?.FreeSlice(ref budget) == false || field.SortTexts?.FreeSlice(ref budget) == false) return false;
        }

        return _draft.Words.FreeSlice(ref budget) && Words.FreeSlice(ref budget) && Documents.FreeSlice(ref budget);
    }

    /// <summary>The first value of a NUMERIC field; NaN if the document has none.</summary>
    public double NumberOf(int field, int document) =>
        Fields[field].Index is NumericIndex numbers ? NumericIndex.NumberOf(numbers.First.Get(document)) : double.NaN;

    /// <summary>The first value of a SORTABLE field that is not NUMERIC, folded unless the field is UNF.</summary>
    public bool TryGetSortText(int field, int document, out ReadOnlySpan<byte> text)
    {
        ByteColumn? texts = Fields[field].SortTexts;
        text = texts is null ? default : texts[document];
        return texts is not null && texts.Has(document);
    }

    /// <summary>What the key of a document has in a field now, valid until the next such call.</summary>
    public FieldValues ValuesOf(int document, int field)
    {
        _lookedUpValues.Clear();
        return _lookedUp.Open(Documents.KeyOf(document)) ? _lookedUp.Read(Fields[field].Selector, _lookedUpValues) : _lookedUpValues;
    }

    /// <summary>A checksum of the contents, which is the same for all indexes with this definition over the same keys.</summary>
    public string Digest()
    {
        SliceBudget budget = SliceBudget.Unlimited;
        Settle(ref budget);
        ulong sum = Words.Digest(Documents);
        foreach (IndexedField field in Fields) sum = 31 * sum + (field.Index?.Digest(Documents) ?? 0);
        for (int document = 0; document < Documents.End; document++)
        {
            if (!Documents.IsLive(document)) continue;
            ulong hash = XxHash3.HashToUInt64(MemoryMarshal.AsBytes(Documents.Weights.Slice(document, 1)));
            for (int i = 0; i < Fields.Count; i++)
            {
                TryGetSortText(i, document, out ReadOnlySpan<byte> text);
                hash = XxHash3.HashToUInt64(text, (long)(hash + (Fields[i].Fingerprints.Get(document) & 1)));
            }

            sum += XxHash3.HashToUInt64(Documents.KeyOf(document), (long)hash);
        }

        return $"{Documents.Count}:{Documents.TotalLength}:{sum:x16}";
    }

    /// <summary>A set that gets the documents which change from now on, or are in the middle of a change.</summary>
    internal DocumentSet BeginChangeLog()
    {
        _changeLogs.Add(new DocumentSet());
        foreach (int document in HasBacklog ? _backlog.Documents : []) _changeLogs[^1].Add(document);
        return _changeLogs[^1];
    }

    internal void EndChangeLog(DocumentSet log) => _changeLogs.Remove(log);

    /// <summary>A set that gets the documents which are added from now on.</summary>
    internal DocumentSet BeginAdditionLog()
    {
        _additionLogs.Add(new DocumentSet());
        return _additionLogs[^1];
    }

    internal void EndAdditionLog(DocumentSet log) => _additionLogs.Remove(log);

    private static ulong HashOf(string text, ulong seed) => XxHash3.HashToUInt64(MemoryMarshal.AsBytes(text.AsSpan()), (long)seed);

    // Reads all fields, and checks those that have changed, before anything is indexed. The bytes stand for the work of that.
    private bool TryRead(int document, out string language, out long bytes)
    {
        (language, bytes) = (ReadLanguage(), 0);
        ulong textSeed = HashOf(language, Seed + _textRules);
        long synonyms = 0;
        foreach (IndexedField field in Fields)
        {
            FieldValues values = _written.Read(field.Selector, field.Values);
            if (_written.HasFailed) return Fail(field, DocumentReader.TooMuchWork);
            long own = BytesOf(field);
            if ((bytes += own) > SearchLimits.DocumentBytes)
                return Fail(field, $"More than {SearchLimits.DocumentBytes} bytes of text, tags and numbers");
            if (field.TextBit != 0 && (synonyms += CountSynonyms(values, own, language)) > SearchLimits.DocumentSynonyms)
                return Fail(field, $"The words stand for synonym groups more than {SearchLimits.DocumentSynonyms} times");
            field.NewFingerprint = values.Fingerprint(field.TextBit != 0 ? textSeed : Seed);
            if (values.Count == 0 || field.NewFingerprint == field.Fingerprints.Get(document)) continue;
            string? error = field.Definition.Type == FieldType.Text ? values.CheckTexts(allowsBooleans: false) : field.Index?.Check(values);
            if (error is not null) return Fail(field, error);
        }

        bytes += synonyms;
        return true;
    }

    private static long BytesOf(IndexedField field)
    {
        int count = field.Index is Vectors.VectorField ? 0 : field.Values.ItemCount;
        long bytes = field.Index is RangeIndex ? (long)count * sizeof(double) : 0;
        if (field.TextBit == 0 && field.Index is not TagIndex && field.SortTexts is null) return bytes;
        for (int i = 0; i < count; i++) bytes += 1 + field.Values.ItemText(i).Length;
        return bytes;
    }

    // An upper bound, as long as that keeps all TEXT fields together within the limit.
    private long CountSynonyms(FieldValues values, long bytes, string language)
    {
        long count = bytes * Definition.MaxGroupsOfWord / 2;
        if (count <= SearchLimits.DocumentSynonyms / SearchLimits.TextFields) return count;
        count = 0;
        for (int i = 0, items = values.ItemCount; i < items; i++)
        {
            for (var words = new Tokenizer(values.ItemText(i), Scratch, Analyzer.SplitsIdeographs(language)); words.MoveNext();)
                count += Definition.GroupsOf(words.Word).Length;
        }

        return count;
    }

    private bool Fail(IndexedField field, string error)
    {
        Failures = new(Failures.Count + 1, error, LosslessUtf8.GetString(_written.Key));
        field.Failures = Failures with { Count = field.Failures.Count + 1 };
        return false;
    }

    private string ReadLanguage()
    {
        if (Definition.LanguageField is not { } path || _written.Values(path) is not { Count: > 0 } values) return Definition.Language;
        string language = ArgumentCursor.Shown(values.Text(0)).ToLowerInvariant();
        return Analyzer.IsLanguage(language) ? language : Definition.Language;
    }

    private float ReadScore() =>
        Definition.ScoreField is { } path && _written.Values(path) is { ItemCount: > 0 } values && values.TryGetNumber(0, out double score)
            ? (float)Math.Clamp(score, float.MinValue, float.MaxValue)
            : (float)Definition.Score;

    // Gives a document the values that the fields hold.
    private void Change(int document, string language, long bytes)
    {
        bool hasNewText = false;
        foreach (IndexedField field in Fields)
        {
            if (field.NewFingerprint == field.Fingerprints.Get(document)) continue;
            hasNewText |= field.TextBit != 0;
            bytes += (field.Index as IManyValues)?.RemovalBytes(document) ?? 0;
        }

        if (hasNewText) bytes += Words.RemovalBytes(document);
        List<IEnumerable<int>>? later = bytes >= Backlog.LargeBytes || _backlog.Has(document) ? [] : null;
        foreach (IndexedField field in Fields) Apply(field, document, later);
        if (hasNewText && later is null) ReplaceText(document, language);
        else if (hasNewText) later!.Add(_draft.Replace(Words, document, CopyTexts(language)));
        if (later is [_, ..]) _backlog.Add(document, bytes, later.SelectMany(static steps => steps));
    }

    private void ReplaceText(int document, string language)
    {
        Words.Remove(document);
        foreach (IndexedField field in Fields)
        {
            if (field.TextBit != 0) Text.Read(field.Definition, field.TextBit, field.Values, language);
        }

        (int length, int maxFrequency) = Text.Commit(document);
        Documents.SetWeights(document, new(Documents.Weights[document].Score, length, maxFrequency));
    }

    private List<(TextSource, IEnumerable<ReadOnlyMemory<byte>>)> CopyTexts(string language) =>
        [.. Fields.Where(static field => field.TextBit != 0)
            .Select(field => (new TextSource(Definition, field.Definition, field.TextBit, language), field.Values.CopyTexts()))];

    // Snapshots carry no texts for sorting, so an unchanged field may lack its own.
    private void Apply(IndexedField field, int document, List<IEnumerable<int>>? later)
    {
        ulong old = field.Fingerprints.Get(document);
        if (field.NewFingerprint != old)
        {
            NoteChange(document);
            field.SortTexts?.Clear(document);
            field.Fingerprints.Reach(document) = field.NewFingerprint;
            if (later is not null && field.Index is IManyValues many) later.Add(many.Replace(document, field.Values));
            else field.Index?.Replace(document, old != 0, field.Values);
        }

        if (field.SortTexts is { } texts && !texts.Has(document) && field.Values.ItemCount > 0)
        {
            ReadOnlySpan<byte> text = field.Values.ItemText(0);
            texts.Set(document, field.Definition.Has(FieldOptions.Unnormalized) ? text : Tokenizer.Fold(text, Scratch));
        }
    }

    private void Remove(int document)
    {
        NoteChange(document);
        foreach (IndexedField field in Fields)
        {
            field.Values.Clear();
            field.NewFingerprint = 0;
        }

        Change(document, Definition.Language, 0);
        Documents.Remove(document);
    }

    private void NoteAddition(int document)
    {
        NoteChange(document);
        foreach (DocumentSet added in _additionLogs) added.Add(document);
    }

    private void NoteChange(int document)
    {
        Version++;
        foreach (DocumentSet changed in _changeLogs) changed.Add(document);
    }
}
