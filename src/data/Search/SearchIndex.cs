using System;
using System.Collections.Generic;
using System.IO.Hashing;
using System.Linq;
using System.Runtime.InteropServices;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Search.Aggregation;
using Hexad.Search.Vectors;
using Hexad.Structures;

namespace Hexad.Search;

/// <summary>The writes whose documents could not be indexed.</summary>
public readonly record struct IndexFailures(long Count, string? LastError, string? LastKey);

/// <summary>
/// One index on one node: data derived from the keys of database 0.
///
/// <code>
/// key ─▶ DocumentTable ─▶ document number ─▶ TextIndex (all TEXT fields), and a FieldIndex for each other field
/// </code>
///
/// An update makes the index agree with a key, whatever has happened to it. It touches only the fields whose fingerprints have
/// changed, and removes old entries at once, so there is no garbage to collect and all statistics are exact. What takes too long for one
/// step is left to a <see cref="Backlog"/>.
/// </summary>
public sealed class SearchIndex
{
    private readonly ValueServices _services;
    private readonly DocumentReader _written;
    private readonly DocumentReader _lookedUp;
    private readonly FieldValues _lookedUpValues = new();
    private readonly List<DocumentSet> _changeLogs = [];
    private readonly List<DocumentSet> _additionLogs = [];
    private readonly TextIndex _draft;
    private DocumentFilter? _filter;
    private ulong _textRules;
    private bool _hasQueryStepped;

    public SearchIndex(IndexDefinition definition, ValueServices services, SearchSettings settings)
    {
        (_services, Definition, Settings, MinStemLength) = (services, definition, settings, settings.MinStemLength);
        Memory = new IndexMemory(services.Databases.Collections.Memory.Slabs);
        SortMemory = Memory.NewAccount();
        Documents = new DocumentTable(Memory.NewAccount(), Hasher, services.Databases.KeySlots);
        Text = new TextIndex(this, Memory.NewAccount());
        (_draft, Backlog) = (new TextIndex(this, Memory), new Backlog(Memory));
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

    /// <summary>Whether documents wait for <see cref="WorkOff"/>.</summary>
    public bool HasBacklog => !Backlog.IsEmpty;

    /// <summary>Whether <see cref="FinishChanges"/> would free the memory of removed documents.</summary>
    public bool HasRemovals => Backlog.RemovalCount > 0;

    /// <summary>Whether the pending documents take some seconds, so that their writers should wait.</summary>
    public bool IsFarBehind => Backlog.PendingBytes > SearchLimits.DocumentBytes;

    /// <summary>Identifies all updates so far, for <see cref="CatchUp"/>.</summary>
    public long Ticket => Backlog.LastTicket;

    internal Backlog Backlog { get; }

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

    /// <summary>Takes a definition with more fields or synonyms. A document gets them with its next update.</summary>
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

    /// <summary>Adds, changes or removes the document of a key. If that exceeds the allowance, the document becomes pending.</summary>
    public void Update(ReadOnlySpan<byte> key, ref Allowance allowance)
    {
        if (!Definition.Covers(key)) return;
        int document = Documents.Find(key);
        bool isNew = document < 0;
        if (!TryOpen(key, ref document, out string language))
        {
            if (document >= 0) Remove(document, ref allowance);
            return;
        }

        long bytes = CostOfChange(document);
        if (bytes == 0 || (!Backlog.IsPending(document) && !Backlog.IsChanging(document) && allowance.TrySpend(bytes)))
        {
            Change(document, language, inSteps: false);
            return;
        }

        NoteChange(document);
        Backlog.Postpone(document, bytes, isNew);
        allowance.HasPostponed = true;
    }

    /// <summary>Adds, changes or removes the document of a key, or begins to if it is large. Returns the units of work done.</summary>
    public int Update(ReadOnlySpan<byte> key)
    {
        if (!Definition.Covers(key)) return 1;
        int document = Documents.Find(key);
        Allowance allowance = default;
        if (TryOpen(key, ref document, out string language))
        {
            long bytes = CostOfChange(document);
            Change(document, language, inSteps: !allowance.TrySpend(bytes));
            return 1 + (int)Math.Min(bytes, Backlog.LargeBytes) / Backlog.BytesPerUnit;
        }

        if (document >= 0) Remove(document, ref allowance);
        return Backlog.StepItems;
    }

    /// <summary>Removes the document of a key. If that exceeds the allowance, its entries go in steps.</summary>
    public void Remove(ReadOnlySpan<byte> key, ref Allowance allowance)
    {
        if (Documents.Find(key) is >= 0 and int document) Remove(document, ref allowance);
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

    /// <summary>Works in the background. Returns whether nothing is left.</summary>
    public bool WorkOff(ref SliceBudget budget)
    {
        const int UnitsPerRelease = 128;
        while (Documents.HasUnneededKeys)
        {
            Documents.ReleaseSome();
            if (!budget.Spend(UnitsPerRelease)) break;
        }

        // A running query would have to wait for each change that begins between its steps.
        bool yields = _hasQueryStepped;
        _hasQueryStepped = false;
        return CatchUp(yields ? 0 : Ticket, ref budget) && !HasBacklog && !Documents.HasUnneededKeys;
    }

    /// <summary>Precedes a query: as <see cref="CatchUp"/>, while the background begins no change.</summary>
    public bool CatchUpForQuery(long ticket, ref SliceBudget budget)
    {
        _hasQueryStepped = true;
        return CatchUp(ticket, ref budget);
    }

    /// <summary>Indexes the documents that were pending at a <see cref="Ticket"/>. Returns true when done.</summary>
    public bool CatchUp(long ticket, ref SliceBudget budget)
    {
        while (FinishChanges(ref budget))
        {
            if (Backlog.FirstPending(ticket) is not (>= 0 and int document)) return true;
            if (!budget.Spend(Update(Documents.KeyOf(document)))) break;
        }

        return false;
    }

    /// <summary>Goes on with the changes that have begun, and reads no key. Returns whether none is left.</summary>
    public bool FinishChanges(ref SliceBudget budget)
    {
        if (Backlog.HasChanges) Version++;
        return Backlog.Advance(ref budget);
    }

    /// <summary>
    /// Precedes each step of a query: finishes the changes that have begun, and takes out the keys and fields that have expired but still
    /// exist. Returns whether that is done.
    /// </summary>
    public bool Settle(ref SliceBudget budget)
    {
        _hasQueryStepped = true;
        while (FinishChanges(ref budget))
        {
            if (Documents.FirstDue(_services.Databases.Now) is not (>= 0 and int document)) return true;
            if (!budget.Spend(Update(Documents.KeyOf(document)))) break;
        }

        return false;
    }

    /// <summary>Drops the index. Returns whether all of its memory is free.</summary>
    public bool FreeSlice(ref SliceBudget budget)
    {
        IsDropped = true;
        if (!Backlog.FreeSlice(ref budget)) return false;
        foreach (IndexedField field in Fields)
        {
            if (!field.Fingerprints.FreeSlice(ref budget)) return false;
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
    public FieldValues ValuesOf(int document, int field) => ValuesOf(document, field, default);

    /// <summary>The same, with an entry from <see cref="DocumentReader.Fetch"/>.</summary>
    internal FieldValues ValuesOf(int document, int field, EntryRef fetched)
    {
        _lookedUpValues.Clear();
        return _lookedUp.Open(Documents, document, fetched) ? _lookedUp.Read(Fields[field].Selector, _lookedUpValues) : _lookedUpValues;
    }

    /// <summary>A checksum of the contents, which is the same for all indexes with this definition over the same keys.</summary>
    public string Digest()
    {
        SliceBudget budget = SliceBudget.Unlimited;
        CatchUp(Ticket, ref budget);
        Settle(ref budget);
        ulong sum = Words.Digest(Documents);
        foreach (IndexedField field in Fields) sum = 31 * sum + (field.Index?.Digest(Documents) ?? 0);
        for (int document = 0; document < Documents.End; document++)
        {
            if (!Documents.IsLive(document)) continue;
            ulong hash = XxHash3.HashToUInt64(MemoryMarshal.AsBytes([Documents.WeightsOf(document)]));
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
        foreach (int document in Backlog.HasChanges ? Backlog.Changing : []) _changeLogs[^1].Add(document);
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

    // Returns whether a key is a document, which then has a number, and its new values in the fields.
    private bool TryOpen(ReadOnlySpan<byte> key, ref int document, out string language)
    {
        Invariant.That(!IsDropped);
        language = Definition.Language;
        if (!_written.Open(key) || _filter?.Accepts(key, _written) == false || !TryRead(document, out language)) return false;
        if (document < 0) NoteAddition(document = Documents.Add(key));
        Documents.SetWeights(document, Documents.WeightsOf(document) with { Score = ReadScore() });
        Documents.SetDeadline(document, _written.DeadlineMs);
        return true;
    }

    // Reads all fields, and checks those that have changed, before anything is indexed.
    private bool TryRead(int document, out string language)
    {
        language = ReadLanguage(_written);
        ulong textSeed = HashOf(language, Seed + _textRules);
        long bytes = 0;
        foreach (IndexedField field in Fields)
        {
            FieldValues values = _written.Read(field.Selector, field.Values);
            if (_written.HasFailed) return Fail(field, DocumentReader.TooMuchWork);
            if ((bytes += field.NewBytes = BytesOf(field)) > SearchLimits.DocumentBytes)
                return Fail(field, $"More than {SearchLimits.DocumentBytes} bytes of text, tags and numbers");
            field.NewFingerprint = values.Fingerprint(field.TextBit != 0 ? textSeed : Seed);
            if (values.Count == 0 || field.NewFingerprint == field.Fingerprints.Get(document)) continue;
            string? error = field.Definition.Type == FieldType.Text ? values.CheckTexts(allowsBooleans: false) : field.Index?.Check(values);
            if (error is not null) return Fail(field, error);
        }

        if (MostSynonymsIn(bytes) <= SearchLimits.DocumentSynonyms) return true;
        long synonyms = 0;
        foreach (IndexedField field in Fields)
        {
            if (field.TextBit != 0 && (synonyms += CountSynonyms(field.Values, language)) > SearchLimits.DocumentSynonyms)
                return Fail(field, $"The words stand for synonym groups more than {SearchLimits.DocumentSynonyms} times");
        }

        return true;
    }

    private static long BytesOf(IndexedField field)
    {
        int count = field.Index is VectorField ? 0 : field.Values.ItemCount;
        long bytes = field.Index is RangeIndex ? (long)count * sizeof(double) : 0;
        if (field.TextBit == 0 && field.Index is not TagIndex && field.SortTexts is null) return bytes;
        for (int i = 0; i < count; i++) bytes += 1 + field.Values.ItemText(i).Length;
        return bytes;
    }

    private long MostSynonymsIn(long bytes) => bytes * Definition.MaxGroupsOfWord / 2;

    private long CountSynonyms(FieldValues values, string language)
    {
        long count = 0;
        for (int i = 0, items = values.ItemCount; i < items; i++)
        {
            for (var words = new Tokenizer(values.ItemText(i), Scratch, Definition.BreaksOf(language)); words.MoveNext();)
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

    /// <summary>How the texts of the document that <see cref="Reader"/> has open were split into words.</summary>
    internal WordBreaks ReadBreaks() => Definition.BreaksOf(ReadLanguage(Reader));

    private string ReadLanguage(DocumentReader reader)
    {
        if (Definition.LanguageField is not { } path || reader.Values(path) is not { Count: > 0 } values) return Definition.Language;
        string language = ArgumentCursor.Shown(values.Text(0)).ToLowerInvariant();
        return Analyzer.IsLanguage(language) ? language : Definition.Language;
    }

    private float ReadScore() =>
        Definition.ScoreField is { } path && _written.Values(path) is { ItemCount: > 0 } values && values.TryGetNumber(0, out double score)
            ? (float)Math.Clamp(score, float.MinValue, float.MaxValue)
            : (float)Definition.Score;

    // The work of giving a document the values that the fields hold; 0 if it has them.
    private long CostOfChange(int document)
    {
        const int BytesPerField = 16;
        long bytes = 0, textBytes = 0;
        bool hasNewText = false;
        foreach (IndexedField field in Fields)
        {
            if (field.TextBit != 0) textBytes += field.NewBytes;
            if (field.SortTexts?.Has(document) == false) bytes += field.NewBytes / Backlog.BytesPerUnit;
            if (field.NewFingerprint == field.Fingerprints.Get(document)) continue;
            hasNewText |= field.TextBit != 0;
            bytes += BytesPerField + (field.TextBit == 0 ? field.NewBytes : 0);
            if (field.Index is IManyValues many) bytes += many.RemovalBytes(document);
            if (field.Index is VectorField vectors) bytes += vectors.AdditionBytes(field.Values.Count);
        }

        return hasNewText ? bytes + textBytes + MostSynonymsIn(textBytes) + Words.RemovalBytes(document) : bytes;
    }

    // Gives a document the values that the fields hold.
    private void Change(int document, string language, bool inSteps, bool isRemoval = false)
    {
        Backlog.EndPending(document);
        List<IEnumerable<int>>? later = inSteps || Backlog.IsChanging(document) ? [] : null;
        bool hasNewText = false;
        foreach (IndexedField field in Fields)
        {
            hasNewText |= field.TextBit != 0 && field.NewFingerprint != field.Fingerprints.Get(document);
            Apply(field, document, later);
        }

        if (hasNewText && later is null) ReplaceText(document, language);
        else if (hasNewText) later!.Add(_draft.Replace(Words, document, CopyTexts(language)));
        if (later is [_, ..]) Backlog.AddChange(document, isRemoval, later.SelectMany(static steps => steps));
    }

    private void ReplaceText(int document, string language)
    {
        Words.Remove(document);
        foreach (IndexedField field in Fields)
        {
            if (field.TextBit != 0) Text.Read(field.Definition, field.TextBit, field.Values, language);
        }

        (int length, int maxFrequency) = Text.Commit(document);
        Documents.SetWeights(document, new(Documents.WeightsOf(document).Score, length, maxFrequency));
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
            field.SetFingerprint(document, field.NewFingerprint);
            if (later is not null && field.Index is IManyValues many) later.Add(many.Replace(document, field.Values));
            else field.Index?.Replace(document, old != 0, field.Values);
        }

        if (field.SortTexts is not { } texts || (field.NewFingerprint == old && (old == 0 || texts.Has(document)))) return;
        if (later is null) field.SetSortText(document, Scratch);
        else later.Add(field.SetSortTextInSteps(document));
    }

    private void Remove(int document, ref Allowance allowance)
    {
        NoteChange(document);
        foreach (IndexedField field in Fields)
        {
            field.Values.Clear();
            (field.NewFingerprint, field.NewBytes) = (0, 0);
        }

        Change(document, Definition.Language, inSteps: !allowance.TrySpend(CostOfChange(document)), isRemoval: true);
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
