using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;
using Hexad.Persistence.Rdb;
using Hexad.Reconciling;

namespace Hexad.Backup;

/// <summary>
/// A database of a <see cref="DumpServer"/>, which it selects. The server makes the next page while the last is in use. If an extract has
/// the keys, the server gets only those about which there is a question.
/// </summary>
internal sealed class DumpDatabase : ISourceDatabase
{
    // Pages begin small and double, so that a refusal comes before much has been written.
    private const int FirstPageKeys = 10, MaxPageKeys = 8192;

    private readonly ClusterRequest _request;
    private readonly ClusterMap _map;
    private readonly ClusterNode _server;
    private bool _isPageDue;
    private Reply? _page;

    public DumpDatabase(ClusterRequest request, ClusterMap map, ClusterNode server, int number)
    {
        (_request, _map, _server, Number) = (request, map, server, number);
        Call([SourceCommand.Words($"SELECT {number}")]);
    }

    public int Number { get; }

    /// <summary>Takes the number of keys in each page.</summary>
    public Action<long>? Advance { get; init; }

    public PartExtract? Extract { get; init; }

    public ConflictKeeper? Conflicts { get; init; }

    public IReadOnlySet<SourceKey> Withheld => Conflicts?.Withhold(this) ?? [];

    // The reply with the next page comes before that to any later command.
    private ClusterNode Server
    {
        get
        {
            if (_isPageDue) (_isPageDue, _page) = (false, Require(_server.ReceiveAll(1))[0]);
            return _server;
        }
    }

    public IEnumerable<List<Entry>> Pages(long pageBytes)
    {
        foreach (List<Entry> page in Extract is null ? ScannedPages(pageBytes) : ExtractedPages(Extract, pageBytes))
        {
            yield return page;
            Advance?.Invoke(page.Count);
        }
    }

    /// <summary>Precedes a question about keys that the part may have.</summary>
    public void Provide(IEnumerable<byte[]> names)
    {
        HashSet<SourceKey> wanted = [.. names.Select(name => new SourceKey(Number, name))];
        if (Extract is not null && wanted.Count > 0) Hold([.. Extract.Read(Number).Where(key => wanted.Contains(key.In(Number)))]);
    }

    // DUMP refuses a payload of 2 GB.
    public List<Entry> Load(List<Entry> keys) =>
    [
        .. keys.Zip(Require(Server.CallEach(keys.Select(key => key.In(Number).Command("DUMP").Arguments))),
            static (key, payload) => payload.IsError ? key : key with { Payload = payload.Bytes }),
    ];

    // MIGRATE has no limit. But the temporary server does not know how to reach a cluster with TLS.
    public bool Migrate(Entry key, ReadOnlyMemory<byte> name, bool replaces)
    {
        if (_request.Credentials.Tls is not null)
            throw new FailureException(new(FailureKind.Rejected, $"The value of {key.In(Number)} has 2 GB or more, too much for TLS."));
        (SourceKey own, byte[] other) = (key.In(Number), name.ToArray());
        ClusterNode owner = _map.Owners()[Require(GroupState.Of(_map.Nodes[0])).Groups.SlotOf(other).Value]!;
        byte[][] migrate = SlotMover.MigrateCommand(_request, owner.Endpoint, Number, [other], replaces, copy: true);
        Reply reply = Require(Server.CallEach(
            [own.Command("RENAME", other).Arguments, migrate, (own with { Name = other }).Command("RENAME", own.Name).Arguments]))[1];
        return !reply.IsError || (ForeignText.ErrorOf(reply.Text) == KnownError.KeyOnTarget ? false
            : throw new FailureException(new(FailureKind.Rejected, $"The value of {own} has not reached {owner.Address}: {reply.Text}")));
    }

    /// <summary>The server gets the other values too, in an empty database, and digests both.</summary>
    public bool[] AreEqual(List<Entry> keys, List<Entry> others)
    {
        Hold(keys);
        List<int> used = InfoText.Databases(Call([SourceCommand.Words("INFO keyspace")])[0].Text);
        byte[][] names = [.. others.Select(static key => key.Name.ToArray())];
        (string Type, string Text)[] own = DigestsOf(names);
        Call([SourceCommand.Words($"SELECT {Enumerable.Range(0, used.Count + 1).Except(used).First()}")]);
        // A payload that it refuses leaves no key, and so differs.
        Restore(others);
        (string Type, string Text)[] other = DigestsOf(names);
        Call([SourceCommand.Words("FLUSHDB"), SourceCommand.Words($"SELECT {Number}")]);
        // The digests of other types leave out parameters.
        return [.. own.Zip(other, static (a, b) => a == b && a.Type is "string" or "list" or "set" or "zset" or "hash" or "stream")];
    }

    public byte[]?[] NameCopies(List<Entry> keys)
    {
        Hold(keys);
        return Conflicts!.NameCopies(this, [.. keys.Select(static key => key.Name.ToArray())]);
    }

    public (string Type, string Text)[] DigestsOf(byte[][] names) => Require(ValueDigests.Of(Server, names));

    public List<Reply> Call(IEnumerable<byte[][]> commands) => Require(Server.CallAll([.. commands]));

    private IEnumerable<List<Entry>> ScannedPages(long pageBytes)
    {
        int pageKeys = FirstPageKeys;
        for (string? cursor = Request("0"); cursor is not null;)
        {
            _ = Server;
            (IReadOnlyList<Reply> page, List<Entry> keys) = (_page!.Elements, []);
            foreach (Reply part in page.Skip(1)) PartExtract.AddKeysIn(part.Bytes, keys);
            long bytes = page.Sum(static part => (long)part.Bytes.Length);
            pageKeys = (int)Math.Clamp(keys.Count * pageBytes / bytes, FirstPageKeys, Math.Min(2 * pageKeys, MaxPageKeys));
            cursor = page[0].Text == "0" ? null : Request(page[0].Text);
            yield return keys;
        }

        string Request(string cursor)
        {
            _isPageDue = Server.TrySend(["DEBUG", "DUMP-SCAN", cursor, $"{pageKeys}"]) ? true : throw LastError();
            return cursor;
        }
    }

    private IEnumerable<List<Entry>> ExtractedPages(PartExtract extract, long pageBytes) => Runs.Of(
        Math.Min(pageBytes, ISourceDatabase.MaxPageMemoryBytes),
        extract.Read(Number).Select(key => (key, Math.Max(key.MemoryBytes, pageBytes / MaxPageKeys))));

    private void Hold(List<Entry> keys)
    {
        if (Extract is null || keys.Count == 0) return;
        Call([SourceCommand.Words("FLUSHDB")]);
        if (Restore(keys).Find(static reply => reply.IsError) is { } error)
            throw new FailureException(new(FailureKind.Unreadable, $"A temporary file is damaged: {error.Text}"));
    }

    private List<Reply> Restore(List<Entry> keys)
    {
        ILookup<bool, byte[][]> byIsLarge = keys.ToLookup(static key => key.Payload.Length > ValueParts.WholeBytes,
            static key => key.ToRestore(replaces: false));
        List<Reply> replies = Require(Server.CallEach(byIsLarge[false]));
        return [.. replies, .. byIsLarge[true].Select(restore => Require(ValueParts.Restore(restore, Server.CallEach)))];
    }

    private T Require<T>(T? result) where T : class => result ?? throw LastError();

    private FailureException LastError() => new(new(FailureKind.Unreadable, _server.TakeError()?.Message));
}
