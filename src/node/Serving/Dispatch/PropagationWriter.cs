using System;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Hexad.Commands;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>
/// Passes the changes of a command to the sinks: the call itself, or the commands that it names instead. Several commands are sent as one
/// transaction, so that a replica or a log never has half of them.
/// </summary>
internal sealed class PropagationWriter(ServingModule serving)
{
    private readonly CommandEncoder _respelled = new();

    // Whether the running transaction or script has called a write command.
    private bool _hasInnerWrite;

    private CommandNames Names => serving.State.Names;

    /// <summary>After a call that is not within another one.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void AfterCall(Session session, CommandRow row, in Arguments call, bool changed)
    {
        Propagation said = serving.Services.Propagation;
        bool itself = (changed || said.Forced) && !said.InsteadOfCall;
        if (!itself && said.Count == 0)
        {
            if (said.InsteadOfCall) said.Clear();
            return;
        }

        Write(session, row, call, itself, said);
        said.Clear();
    }

    /// <summary>
    /// After a call within EXEC or a script: all of them are propagated together when the outer call has ended.
    /// </summary>
    public void AfterInnerCall(Session session, CommandRow row, in Arguments call, bool changed)
    {
        Propagation said = serving.Services.Propagation;
        bool itself = (changed || said.Forced) && !said.InsteadOfCall;
        if (itself && IsWanted(session))
        {
            if (serving.Part.SpansSlots) AlsoKeyByKey(said, session.Db.Index, row, call);
            else Also(said, session.Db.Index, row, call);
        }

        _hasInnerWrite |= said.Count > 0 && (row.Flags & Flags.Write) != 0;
        said.EndInnerCall();
    }

    /// <summary>After periodic work: each command on its own.</summary>
    public void AfterPending()
    {
        Propagation said = serving.Services.Propagation;
        if (said.Count == 0) return;
        Mark(said);
        foreach (IPropagationSink sink in serving.Sinks)
        {
            if (sink.WantsOwn) Items(sink, said, isTransaction: MayHaveLabels(said));
        }

        said.Clear();
    }

    private void Also(Propagation said, int database, CommandRow row, in Arguments call)
    {
        if (!Names.IsRespelled(row))
        {
            said.Also(database, call);
            return;
        }

        said.Also(database, call.Count);
        said.Add(row.OriginalNameFor(call[0]));
        for (int i = 1; i < call.Count; i++) said.Add(call[i]);
    }

    // Replicas, the log and slot moves know only commands with one slot.
    private static void AlsoKeyByKey(Propagation said, int database, CommandRow row, in Arguments call)
    {
        for (int key = row.FirstKey; key < call.Count; key += row.KeyStep)
        {
            said.Also(database, 1 + row.KeyStep);
            said.Add(call[0]);
            for (int i = 0; i < row.KeyStep; i++) said.Add(call[key + i]);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool IsWanted(Session session)
    {
        foreach (IPropagationSink sink in CollectionsMarshal.AsSpan(serving.Sinks))
            if (sink.Wants(session)) return true;
        return false;
    }

    private void Write(Session session, CommandRow row, in Arguments call, bool itself, Propagation said)
    {
        if (IsWanted(session))
        {
            // Most calls are propagated as they came: then nothing is encoded again.
            if (itself && said.Count == 0 && !Names.IsRespelled(row) && call.TryGetEncoded(out ReadOnlySpan<byte> received))
                Pass(session, received);
            else PassAll(session, row, call, itself, said);
            // Calls that need no replicas propagate, too: a message, or the removal of an expired key.
            bool isWrite = (row.Flags & Flags.Write) != 0 || _hasInnerWrite;
            if (isWrite && !serving.Commit.Gate.IsOn && session.Link is { } link) link.Commit.HasWrites = true;
        }

        _hasInnerWrite = false;
        foreach (IPropagationSink sink in CollectionsMarshal.AsSpan(serving.Sinks)) sink.NotePosition(session);
    }

    private void Pass(Session session, ReadOnlySpan<byte> call)
    {
        serving.ChangeLog?.BeforeWrite();
        for (int i = 0; i < serving.Sinks.Count; i++)
            if (serving.Sinks[i].Wants(session)) serving.Sinks[i].Append(session.Db.Index, call, PropagationTarget.Both);
    }

    private void PassAll(Session session, CommandRow row, in Arguments call, bool itself, Propagation said)
    {
        if (itself) Also(said, session.Db.Index, row, call);
        // Expired keys that a scan has removed on its way are no transaction.
        bool several = (said.Count > 1 && (row.Flags & Flags.TouchesArbitraryKeys) == 0) || MayHaveLabels(said);
        Mark(said);
        foreach (IPropagationSink sink in serving.Sinks)
            if (sink.Wants(session)) Items(sink, said, several);
    }

    // A message is no write.
    private void Mark(Propagation said)
    {
        if (said.Items is not ([] or [{ Target: PropagationTarget.Replicas }])) serving.ChangeLog?.BeforeWrite();
    }

    // A label of the log of changes must stay with its command.
    private bool MayHaveLabels(Propagation said) => said.Count > 1 && serving.ChangeLog is not null;

    private void Items(IPropagationSink sink, Propagation said, bool isTransaction)
    {
        if (isTransaction) sink.BeginTransaction();
        foreach (PropagatedCommand item in said.Items)
        {
            sink.Append(item.Database, Names.Respell(said.Bytes.Slice(item.Start, item.Length), _respelled), item.Target);
            if (_respelled.Length > 0) _respelled.Clear();
        }

        if (isTransaction) sink.EndTransaction();
    }
}
