using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;
using Hexad.Wire;

namespace Hexad.Transfer;

/// <summary>
/// The cluster of an import. Any node passes orders on to the primaries. Each order can be repeated, so after a failure it is sent again
/// through the next node. Runs and roles change shard by shard, and the first shard decides between two commands.
/// </summary>
internal sealed class ImportTarget(ClusterNode entrance, ClusterRequest request) : IDisposable
{
    private const int BatchBytes = 2 << 20, BatchCommands = 8192, RetryMs = 200, TimeoutMs = 4_000;

    private readonly NodeClient _client = new(entrance.AllEndpoints(), request.Credentials, new CallTimeouts(TimeoutMs));
    private readonly int _databases = entrance.Databases() ?? throw new ImportException("The cluster does not answer.");
    private readonly int[] _shardOfSlot = new int[SlotIndex.Count];
    private List<ImportCommand>[] _batches = [];
    private (long Bytes, int Commands) _unsent;
    private KeyGroups _groups = KeyGroups.None;

    // The batch that the shards apply while the next is gathered. Its reply is the next one on the connection.
    private (ImportOrder[] Orders, byte[][] Command)? _inFlight;

    /// <summary>The last report of each shard, in the order of their slots.</summary>
    public ImportReport[] Shards { get; private set; } = [];

    /// <summary>What the cluster has of its source, by those reports.</summary>
    public SourceCopy Copy => SourceCopy.Of(Shards);

    public bool IsSingleShard => entrance.IsSingleShard;

    public KeyGroups Groups => _groups;

    public ShardFloors Floors => new(entrance.Endpoint, request.Credentials);

    /// <summary>The run that this command has last given the first shard.</summary>
    public long? OwnRun { get; private set; }

    /// <summary>Whether the first shard has been opened, and others have not.</summary>
    public bool IsOpening => !Shards[0].IsImporting && Array.Exists(Shards, static shard => shard.IsImporting);

    /// <inheritdoc cref="ImportOrder.JsonVersion"/>
    public int JsonVersion { get; set; }

    /// <summary>Is called while an order waits, with the reason if that is a fault. Without it, the patience limits the wait.</summary>
    public Action<string?>? Waiting { get; set; }

    /// <summary>Finds the shards and their states.</summary>
    public void Observe()
    {
        // The reports below show what has become of that batch.
        if (_inFlight is var (_, command)) Call(command);
        List<ImportReport> shards = [];
        Array.Fill(_shardOfSlot, -1);
        for (int slot; (slot = Array.IndexOf(_shardOfSlot, -1)) >= 0;)
        {
            ImportReport report = ReadShard(slot);
            foreach ((int first, int last, _) in report.Slots.Ranges) _shardOfSlot.AsSpan(first..(last + 1)).Fill(shards.Count);
            shards.Add(report);
        }

        (Shards, _batches, _unsent) = ([.. shards], [.. shards.Select(static _ => new List<ImportCommand>())], default);
        _groups = new GroupState(new(Call(SourceCommand.Words("INFO cluster")).Text)).Groups;
    }

    /// <summary>Needs no other shard.</summary>
    public ImportReport ReadFirstShard() => ReadShard(slot: 0);

    /// <summary>Makes this command the only writer.</summary>
    public void Claim(Endpoint source)
    {
        ChangeRun(ImportStep.Claim, new StandbySource(source.Host, source.Port, Identity: 0, Era: default, MaxAgeMs: 0, MaxBytes: 0));
        // Slots and key groups could change until now.
        Observe();
        if (Array.Exists(Shards, shard => shard.Mark.Run != OwnRun)) throw new ImportException("Slots have moved.", ImportFault.Stale);
    }

    /// <summary>Deletes what has been imported.</summary>
    public void Restart() => ChangeRun(ImportStep.Restart, source: null);

    public void Open()
    {
        if (Shards[0].IsImporting) Order([OrderFor(0, ImportStep.Open)]);
        Order([.. Enumerable.Range(0, Shards.Length).Where(i => Shards[i].IsImporting).Select(i => OrderFor(i, ImportStep.Open))]);
    }

    public int SlotOf(SourceKey key) => IsSingleShard ? 0 : _groups.SlotOf(key.Name).Value;

    /// <summary>Queues a write whose first argument is its key.</summary>
    public void Add(SourceCommand write) => Add(SlotOf(write.KeyAt(1)), write);

    public void Add(int slot, SourceCommand write) => Add(slot, write.Encode());

    public void Add(int slot, ImportCommand command)
    {
        _batches[_shardOfSlot[slot]].Add(command);
        _unsent = (_unsent.Bytes + command.Bytes.Length, _unsent.Commands + 1);
        if (_unsent is { Bytes: >= BatchBytes } or { Commands: >= BatchCommands }) BeginBatch();
    }

    public void AddToAll(SourceCommand write)
    {
        for (int i = 0; i < Shards.Length; i++) Add(Shards[i].Slots.Ranges[0].First, write);
    }

    /// <summary>Sends the queued writes, and waits for their commit. All shards store the position if one is given.</summary>
    public void Flush(SourcePosition? reached = null)
    {
        AwaitBatch();
        Order(TakeBatch(reached));
    }

    /// <summary>The values of keys after all queued writes, whether or not they have expired.</summary>
    public DumpedValue[] Read(IReadOnlyList<SourceKey> keys)
    {
        Flush();
        IGrouping<int, int>[] byShard = [.. Enumerable.Range(0, keys.Count).GroupBy(i => _shardOfSlot[SlotOf(keys[i])])];
        ImportReport[] reports = Send([.. byShard.Select(some => OrderFor(some.Key, ImportStep.Read) with
        {
            Commands = [.. some.SelectMany(i => DumpedValue.Questions(keys[i])).Select(static question => question.Encode())],
        })]);
        var values = new DumpedValue[keys.Count];
        foreach ((IGrouping<int, int> some, ImportReport report) in byShard.Zip(reports))
            foreach ((int i, Reply[] pair) in some.Zip(RepliesIn(report).Chunk(2))) values[i] = new DumpedValue(pair[0], pair[1]);
        return values;
    }

    /// <inheritdoc cref="AskSide"/>
    public Reply[] Ask(SourceKey key, SourceCommand[] questions)
    {
        ImportOrder order = OrderFor(_shardOfSlot[SlotOf(key)], ImportStep.Read);
        return [.. AllRepliesIn(Send([order with { Commands = Array.ConvertAll(questions, static it => it.Encode()) }])[0])];
    }

    /// <summary>Applies writes beside the follower's. A shard that has had a batch since its last report ignores them.</summary>
    public void Repair(SourceCommand[] writes)
    {
        try
        {
            Send([.. writes.GroupBy(write => _shardOfSlot[SlotOf(write.KeyAt(1))]).Select(some => OrderFor(some.Key, ImportStep.Repair) with
            {
                Mark = Shards[some.Key].Mark,
                Commands = [.. some.Select(static write => write.Encode())],
            })]);
        }
        catch (ImportException e) when (e.Fault == ImportFault.Stale)
        {
            Observe();
        }
    }

    /// <summary>The reply of each shard.</summary>
    public Reply[] AskAll(SourceCommand question) =>
        [.. Send([.. Shards.Select((_, i) => OrderFor(i, ImportStep.Read) with { Commands = [question.Encode()] })]).SelectMany(RepliesIn)];

    /// <summary>The keys after all queued writes, whether or not they have expired. A key can come twice.</summary>
    public IEnumerable<SourceKey> Scan(int? database = null)
    {
        Flush();
        int[] databases = database is { } one ? [one] : [.. Enumerable.Range(0, _databases)];
        for (int shard = 0; shard < Shards.Length; shard++)
        {
            for (List<SourceCommand> scans = [.. databases.Select(static it => ScanFrom("0", it))]; scans.Count > 0;)
            {
                ImportReport report = Send([OrderFor(shard, ImportStep.Read) with { Commands = scans.ConvertAll(it => it.Encode()) }])[0];
                (SourceCommand Scan, Reply Page)[] pages = [.. scans.Zip(RepliesIn(report))];
                scans.Clear();
                foreach ((SourceCommand scan, Reply page) in pages)
                {
                    if (page.Elements[0].Text is not "0" and var cursor) scans.Add(ScanFrom(cursor, scan.Database));
                    foreach (Reply key in page.Elements[1].Elements) yield return new SourceKey(scan.Database, key.Bytes);
                }
            }
        }
    }

    public void Dispose() => _client.Dispose();

    private static SourceCommand ScanFrom(string cursor, int database) => new(database, SourceCommand.Words($"SCAN {cursor} COUNT 4096"));

    private static IEnumerable<Reply> RepliesIn(ImportReport report) => AllRepliesIn(report).Select(static reply =>
        reply.IsError ? throw new ImportException($"A shard replies: {reply.Text}", ImportFault.FailedWrite) : reply);

    private static IEnumerable<Reply> AllRepliesIn(ImportReport report)
    {
        var reader = new ReplyReader();
        reader.Append(report.Replies.Span);
        while (reader.TryRead(out Reply reply)) yield return reply;
    }

    private ImportReport ReadShard(int slot) => Send([new ImportOrder(slot, ImportStep.Read, ImportOrder.AnyRun)])[0];

    private ImportOrder OrderFor(int shard, ImportStep step) => new(Shards[shard].Slots.Ranges[0].First, step, Shards[shard].Mark.Run);

    private void ChangeRun(ImportStep step, StandbySource? source)
    {
        var mark = new ImportMark(Run: (BitConverter.ToInt64(Ambient.RandomBytes(sizeof(long))) & long.MaxValue) | 1);
        for (int i = 0; i < Shards.Length; i++)
        {
            if (step == ImportStep.Claim || Shards[i].IsImporting) Order([OrderFor(i, step) with { Mark = mark, Source = source }]);
            OwnRun = mark.Run;
        }
    }

    private ImportOrder[] TakeBatch(SourcePosition? reached)
    {
        ImportOrder[] orders = [.. from i in Enumerable.Range(0, Shards.Length)
            where reached is not null || _batches[i].Count > 0
            let mark = Shards[i].Mark
            select OrderFor(i, ImportStep.Write) with
            {
                Mark = new ImportMark(mark.Run, mark.Batches + 1, reached ?? mark.Position, IsExact: reached is not null),
                Commands = _batches[i],
                JsonVersion = JsonVersion,
            }];
        (_batches, _unsent) = (Array.ConvertAll(_batches, static batch => new List<ImportCommand>(batch.Count)), default);
        return orders;
    }

    private void BeginBatch()
    {
        AwaitBatch();
        ImportOrder[] orders = TakeBatch(reached: null);
        byte[][] command = CommandFor(orders);
        _inFlight = (orders, command);
        try
        {
            _client.Connection?.Write(command);
            _client.Connection?.Flush();
        }
        catch (ConnectionException)
        {
            // A new connection gets the batch again, and reports its own failure.
            _client.Disconnect();
        }
    }

    private void AwaitBatch()
    {
        if (_inFlight is var (orders, command)) Note(orders, Send(orders, command));
    }

    private void Order(ImportOrder[] orders) => Note(orders, Send(orders));

    private void Note(ImportOrder[] orders, ImportReport[] reports)
    {
        foreach ((ImportOrder order, ImportReport report) in orders.Zip(reports)) Shards[_shardOfSlot[order.Slot]] = report;
    }

    private ImportReport[] Send(ImportOrder[] orders)
    {
        AwaitBatch();
        return orders.Length == 0 ? [] : Send(orders, CommandFor(orders));
    }

    private static byte[][] CommandFor(ImportOrder[] orders)
    {
        var fields = new FieldWriter();
        foreach (ImportOrder order in orders) fields.Number(order.Slot).Bytes(order.Encode());
        List<byte[]> command = [.. SourceCommand.Words("CLUSTER STANDBY IMPORT")];
        foreach (ReadOnlyMemory<byte> piece in fields.ToPieces())
        {
            for (ReadOnlyMemory<byte> rest = piece; !rest.IsEmpty; rest = rest[command[^1].Length..])
                command.Add(rest[..Math.Min(rest.Length, ValueParts.WholeBytes)].ToArray());
        }

        return [.. command];
    }

    private ImportReport[] Send(ImportOrder[] orders, byte[][] command)
    {
        for (long beganMs = Ambient.NowMs; ;)
        {
            ImportReport[] reports = [.. Call(command).Elements.Select(static it => ImportReport.Decode(it.Bytes)).OfType<ImportReport>()];
            if (reports.Length != orders.Length) throw new ImportException("The cluster's reply is malformed.");
            if (Array.Exists(reports, static it => it.Outcome == ImportOutcome.Stale))
                throw new ImportException("A shard has lost writes, or another command has changed the import.", ImportFault.Stale);
            if (Array.Find(reports, static it => it.Outcome == ImportOutcome.Failed) is { } failed)
                throw new ImportException($"{failed.Reason}.", failed.IsImporting ? ImportFault.FailedWrite : ImportFault.Fatal);
            if (Array.TrueForAll(reports, static it => it.Outcome == ImportOutcome.Done)) return reports;
            Pause("A shard is above its maxmemory, and evicts nothing. Raise that"
                + (IsSingleShard ? "" : ", or cancel the import and add shards"), beganMs);
        }
    }

    private Reply Call(byte[][] command)
    {
        for (long beganMs = Ambient.NowMs, timeoutMs = TimeoutMs; ; _client.SwitchToNext())
        {
            string problem;
            try
            {
                Reply reply = Exchange(command, ref timeoutMs);
                if (!reply.IsError) return reply;
                problem = reply.Text;
                if (reply.StartsWith("ERR "u8) || reply.StartsWith("NOPERM "u8)) throw new ImportException($"{_client.Node}: {problem}");
            }
            catch (ConnectionException e)
            {
                problem = e.Message;
            }
            catch (ImportException)
            {
                // If Waiting has thrown it, the reply is still due, and would be taken for that of the next order.
                _client.Disconnect();
                throw;
            }

            _client.Disconnect();
            Pause($"The cluster does not answer: {problem}", beganMs);
        }
    }

    // A batch takes as long as its writes took at the source, so each timeout doubles the next.
    private Reply Exchange(byte[][] command, ref long timeoutMs)
    {
        Invariant.That(_inFlight is null || _inFlight.Value.Command == command);
        bool isNew = _client.Connection is null, isSent = _inFlight is not null && !isNew;
        _inFlight = null;
        CallResult<Connection> connected = _client.Connect();
        if (!connected.IsOk) return Reply.Scalar(ReplyKind.Error, connected.Error.Message);
        Connection connection = connected.Value;
        if (isNew && IsSingleShard && connection.Call("CLIENT", "CAPA", "cluster") is { IsError: true } error) return error;
        if (!isSent) connection.Write(command);
        connection.Flush();
        for (long waitedMs = 0; waitedMs < timeoutMs; waitedMs += RetryMs)
        {
            Waiting?.Invoke(null);
            if (connection.WaitReadable(RetryMs)) return connection.Read();
        }

        timeoutMs *= 2;
        throw new ConnectionException(ConnectionFault.TimedOut, $"{_client.Node} has not replied in time");
    }

    private void Pause(string reason, long beganMs)
    {
        if (Waiting is not null) Waiting(reason);
        else if (Ambient.NowMs - beganMs > request.PatienceSeconds * 1000L) throw new ImportException($"{reason}.");
        Ambient.Sleep(RetryMs);
    }
}
