using System.Linq;
using Hexad.Calls;
using Hexad.ChangeRules;
using Hexad.Commands;
using Hexad.Durability;
using Hexad.Migration;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.Standby;

/// <summary>Carries out the orders of the tool that follows a Redis server. Each report leaves when it is committed.</summary>
internal sealed class Imports(
    NodeState node, ServingModule serving, StorageModule storage, SlotMigrations migrations, ShardStore store, SourceWrites writes)
{
    public const string Topic = "standby.import";

    private const int MaxReplyBytes = 1000 << 20;

    private int _database;

    private ImportMark Mark => store.State.Import;

    private bool IsImporting => store.State.Role == StandbyRole.Importing;

    private ForeignWrites Foreign => field ??= new(serving, storage, (in call, _) => Run(call));

    public void Serve(IncomingRpc rpc)
    {
        if (ImportOrder.Decode(rpc.Slot, rpc.Body) is not { } order) rpc.Fail(Report.Malformed);
        else if (!node.IsDurableMember) rpc.Fail("ERR Only durable shards can follow a server");
        else if (store.Rules is not { } rules) rpc.Refuse();
        else if (!store.MayWrite) rpc.Refuse("TRYAGAIN A primary is paused, or cannot write to its disk");
        else if (order.Step == ImportStep.Claim && !IsImporting && IsMovingKeys()) rpc.Refuse("TRYAGAIN Slots or keys are moving");
        else rpc.Respond(CarryOut(order, rules).Encode());
    }

    private bool IsMovingKeys() => migrations.Tasks.Any(static task => !task.IsOver) || !store.Owned.Without(store.Served).IsEmpty
        || node.KeySlots.Rival is not null;

    private ImportReport CarryOut(ImportOrder order, StandbyShard rules) => order.Step switch
    {
        ImportStep.Read when IsImporting || order.Commands.Count == 0 => Read(order),
        ImportStep.Open when store.State.Role.AcceptsWrites() => Describe(),
        ImportStep.Claim or ImportStep.Restart when IsImporting && Mark.Run == order.Mark.Run => Describe(),
        _ when Mark.Run != order.ExpectedRun => Describe(ImportOutcome.Stale),
        ImportStep.Claim => Claim(order, rules),
        _ when !IsImporting => Describe(ImportOutcome.Stale),
        ImportStep.Restart => Restart(order, rules),
        ImportStep.Open => Open(rules),
        ImportStep.Repair => order.Mark.Batches == Mark.Batches ? Write(order with { Mark = Mark }, rules) : Describe(ImportOutcome.Stale),
        _ when order.Mark == Mark => Describe(),
        _ => order.Mark.Batches == Mark.Batches + 1 ? Write(order, rules) : Describe(ImportOutcome.Stale),
    };

    private ImportReport Describe(ImportOutcome outcome = ImportOutcome.Done, string reason = "") =>
        new(outcome, reason, store.State.LastTransition, Mark, store.Owned) { KeyCount = node.Databases.KeyCount };

    private ImportReport Conclude(string? fault) => fault is null ? Describe() : Describe(ImportOutcome.Failed, fault);

    private ImportReport Claim(ImportOrder order, StandbyShard rules)
    {
        string? refusal = IsImporting ? null
            : !store.State.Role.AcceptsWrites() ? "The cluster is a standby, or hands its role to one"
            : node.Databases.KeyCount > 0 || !serving.OpenTransactions!.Needs.IsEmpty ? "The cluster has keys"
            : null;
        if (refusal is null) rules.Import(order.Source!, Mark with { Run = order.Mark.Run, Batches = 0 });
        return Conclude(refusal);
    }

    private ImportReport Restart(ImportOrder order, StandbyShard rules)
    {
        storage.ArrivingValues.DropAll();
        store.InUnit(() =>
        {
            storage.Indexes.Reset();
            if (node.Databases.KeyCount > 0) writes.EmptyAll();
            writes.ReplaceFunctions([]);
            rules.Imported(new ImportMark(order.Mark.Run));
        });
        return Describe();
    }

    private ImportReport Open(StandbyShard rules)
    {
        node.Host.Log(LogLevel.Warning, $"The import from {StandbyModule.AddressOf(store.State.Source)} has ended. Writes are accepted.");
        rules.Leave();
        return Describe();
    }

    private ImportReport Read(ImportOrder order)
    {
        var replies = new FieldWriter();
        string? fault = null;
        store.InUnit(() =>
        {
            for (int i = 0; i < order.Commands.Count && fault is null; i++)
            {
                Arguments call = writes.Parse(order.Commands[i].Bytes.Span);
                fault = writes.Read(call, order.Commands[i].Database, replies, MaxReplyBytes);
            }
        });
        return fault is null ? Describe() with { Replies = replies.ToMemory() } : Conclude(fault);
    }

    private ImportReport Write(ImportOrder order, StandbyShard rules)
    {
        if (order.Commands.Count > 0 && serving.Eviction.IsOverLimit) return Describe(ImportOutcome.OutOfMemory);
        JsonSource json = order.JsonVersion == 0 ? default
            : order.JsonVersion == ImportOrder.ValkeyJson ? JsonSource.Valkey : new(JsonModule.RedisJson, order.JsonVersion);
        string? fault = null;
        writes.InLongUnit(() =>
        {
            for (int i = 0; i < order.Commands.Count && fault is null; i++)
            {
                fault = Apply(order.Commands[i], json);
                if (fault is null && serving.LongScripts.IsDue && serving.LongScripts.Interrupted() is not null)
                    fault = "A primary has been interrupted";
            }

            rules.Imported(fault is null ? order.Mark : new ImportMark(Mark.Run, Batches: -1));
        });
        return Conclude(fault);
    }

    private string? Apply(ImportCommand command, JsonSource json)
    {
        Arguments call = writes.Parse(command.Bytes.Span);
        if (writes.WhyUnfit(call, _database = command.Database, out CommandRow row) is { } reason) return reason;
        if (!json.IsForeign || !ForeignWrites.Concerns(row)) return Run(call);
        return Foreign.Apply(json, node.Databases[_database].With(Keyspace.ExpiredKeys.Ignore), row, call, command.Bytes.Length, false);
    }

    private string? Run(in Arguments call)
    {
        if (writes.WhyUnfit(call, _database, out CommandRow row) is { } reason) return reason;
        (int? slot, SlotRanges owned) = (null, store.Owned);
        for (var keys = new CallKeys(row, call); node.Options.IsSharded && keys.MoveNext();)
        {
            int next = keys.SlotBy(node.KeySlots);
            if (next != (slot ??= next) || !owned.Has(next)) return $"{row.FullName} has a key of another slot or shard";
        }

        // As in one server, a flush drops the indexes at once.
        if (row.Has(Traits.EmptiesAllDatabases) || (row.Has(Traits.EmptiesDatabase) && _database == 0)) storage.Indexes.Reset();
        return writes.Run(row, call, _database, slot ?? 0);
    }
}
