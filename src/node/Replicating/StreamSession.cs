using System;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Options;
using Hexad.Replication;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;
using Hexad.Wire.Resp;

namespace Hexad.Replicating;

/// <summary>
/// Runs the commands of the primary's stream. They are counted and passed on to other replicas after they have been applied. One that fails
/// is not: <see cref="StreamErrors"/>.
/// </summary>
internal sealed class StreamSession(
    NodeState node, ServingModule serving, Scripts scripts, StorageModule storage, ReplicationModule replication) : IStreamTarget
{
    private readonly StreamErrors _errors = new(node, serving, scripts);
    private readonly RareWarnings _warnings = new();
    private readonly CommandEncoder _copy = new(), _renamed = new();
    private Session? _session;
    private bool _hasReplacedWrite;
    private int? _missingDatabase;
    private long _changesBeforeTransaction;
    private int _databaseBeforeTransaction;

    /// <summary>The database that the stream has selected. This node may lack it.</summary>
    public int Database
    {
        get => _missingDatabase ?? Current.Db.Index;
        set
        {
            _missingDatabase = node.Databases.Has(value) ? null : value;
            Current.Db = node.Databases[_missingDatabase is null ? value : 0];
        }
    }

    public bool MayApply =>
        !_errors.HasPanicked && (Current.Flags & SessionFlags.Blocked) == 0 && !storage.Persistence.IsReloading
            && !serving.Pause.HoldsStream;

    // Created when first needed, and again for each link, since CLIENT LIST shows it with its address.
    private Session Current => _session ??= AsPrimary(serving.Sessions.AddInternal());

    private ForeignWrites Foreign =>
        field ??= new(serving, storage, (in call, size) => _errors.Watch(Current, call, size).FaultWithoutWait);

    public bool Is(Session session) => ReferenceEquals(session, _session);

    /// <summary>The stream continues on this link, with the selected database.</summary>
    public void Attach(Link link)
    {
        Keyspace.Database selected = Current.Db;
        _session = AsPrimary(serving.Sessions.Add(link));
        _session.Db = selected;
    }

    /// <summary>The link is gone; the selected database stays.</summary>
    public void Detach()
    {
        if (_session is not { Link: not null } listed) return;
        _session = AsPrimary(serving.Sessions.AddInternal());
        _session.Db = listed.Db;
        serving.Sessions.Remove(listed);
    }

    public void Foresee(RequestParser commands, ReadOnlySpan<byte> bytes) => Foresight.Fetch(Current, commands, bytes);

    public string? WhyNot(in Arguments call) => _errors.WhyNot(call);

    public ApplyOutcome Apply(in Arguments call, int size)
    {
        if (SelectedDatabase.IsSelect(call, out int database))
        {
            Database = database;
            return ApplyOutcome.Applied;
        }

        if (storage.BesideKeys.TryTake(call, RecordSource.Primary)) return ApplyOutcome.Applied;
        if (_missingDatabase is { } missing && SelectedDatabase.IsUsedBy(node.Names.FindLogged(call)))
            return ApplyOutcome.Of(_errors.LacksDatabase(missing, call));
        Session session = Current;
        session.LastActive = node.Now.Monotonic;
        long changes = serving.Services.Changes, ofClients = node.Statistics.ClientCommands;
        bool isCopied = storage.Aof.Writer.IsMuted = serving.ChangeLog?.IsCopied(call) == true;
        ApplyOutcome outcome = replication.Software.Json.IsForeign && node.Names.FindLogged(call) is { } row && ForeignWrites.Concerns(row)
            ? ApplyOutcome.Of(ApplyForeign(row, call, size)) : _errors.Watch(session, call, size);
        if (isCopied) EndCopy(call, outcome.IsApplied);
        node.Statistics.CountAsNodeCommands(ofClients);
        if (outcome.Fault is not null) LeaveHistoryIfChanged(changes);
        return outcome;
    }

    public void BeginTransaction()
    {
        (_changesBeforeTransaction, _databaseBeforeTransaction) = (serving.Services.Changes, Database);
        serving.KeyWaits.IsHeld = true;
        storage.Aof.Writer.BeginTransaction();
        serving.Monitors.Feed(Current, "MULTI"u8);
    }

    public void AbandonTransaction()
    {
        (Database, _hasReplacedWrite) = (_databaseBeforeTransaction, false);
        LeaveHistoryIfChanged(_changesBeforeTransaction);
        EndTransaction();
    }

    public void Applied(ReadOnlySpan<byte> unit)
    {
        if (_hasReplacedWrite) replication.Withhold(unit.Length);
        else replication.Append(unit);
        _hasReplacedWrite = false;
        if (TermMarker.TryRead(unit, out TermMarker marker)) replication.History.Marker = marker;
        else if (unit.StartsWith(TermMarker.Command)) storage.ChangeMarks?.Follow(unit);
        if (serving.KeyWaits.IsHeld) EndTransaction();
    }

    private static Session AsPrimary(Session session)
    {
        session.Flags = SessionFlags.Primary;
        return session;
    }

    private void EndCopy(in Arguments call, bool hasRun)
    {
        AofWriter writer = storage.Aof.Writer;
        writer.IsMuted = false;
        if (!hasRun || !writer.WantsOwn) return;
        if (!call.TryGetEncoded(out ReadOnlySpan<byte> encoded))
        {
            _copy.Add(call);
            encoded = _copy.Bytes;
        }

        if (node.Names.AnyRenamed) encoded = node.Names.WithLoggedName(encoded, node.Names.FindLogged(call)!, _renamed);
        writer.Append(Database, encoded, PropagationTarget.AppendOnlyFile);
        _copy.Clear();
        _renamed.Clear();
    }

    private string? ApplyForeign(CommandRow row, in Arguments call, int size)
    {
        bool goesOn = node.Options.PropagationErrorBehavior == PropagationError.Ignore && !node.IsDurableMember;
        string? fault = Foreign.Apply(replication.Software.Json, Current.Db, row, call, size, goesOn);
        _hasReplacedWrite |= Foreign.IsReplaced && fault is null;
        if (Foreign.Refusal is not { } refusal) return fault;
        node.Statistics.UnexpectedErrorReplies++;
        if (goesOn && _warnings.Take(node.Now.Monotonic, $"== CRITICAL == {StreamErrors.OneLine(refusal)}") is { } warning)
            node.Host.Log(LogLevel.Warning, warning);
        return fault;
    }

    private void EndTransaction()
    {
        serving.Monitors.Feed(Current, "EXEC"u8);
        serving.KeyWaits.IsHeld = false;
        storage.Aof.Writer.EndTransaction();
        serving.KeyWaits.Serve();
    }

    // Data with half of a transaction or a script belongs to no offset of the primary's history. Nobody may continue from it: neither this
    // node after a restart, nor another replica after a failover.
    private void LeaveHistoryIfChanged(long changesBefore)
    {
        if (serving.Services.Changes == changesBefore) return;
        replication.History.RenewKeepingMarker(node.SeededRandom);
        replication.Member.AppliedInPart();
    }
}
