using System;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Replication;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Replicating;

/// <summary>Appends propagated commands to the backlog, from which replicas are fed.</summary>
internal sealed class BacklogSink(ReplicationModule replication, CommandNames names) : IPropagationSink
{
    private readonly CommandEncoder _encoder = new(), _renamed = new();

    // A replica passes its primary's stream on and adds nothing to it.
    public bool WantsOwn => replication.Backlog is not null && !replication.IsReplica;

    public bool Wants(Session session) => WantsOwn && (session.Flags & SessionFlags.Primary) == 0;

    public void NotePosition(Session session) => session.WrittenTo = replication.Offset.Value;

    public void BeginTransaction()
    {
        replication.OwnHistory();
        replication.Append("*1\r\n$5\r\nMULTI\r\n"u8);
    }

    public void EndTransaction() => replication.Append("*1\r\n$4\r\nEXEC\r\n"u8);

    public void Append(int database, ReadOnlySpan<byte> encoded, PropagationTarget target)
    {
        if ((target & PropagationTarget.Replicas) == 0) return;
        Invariant.That(WantsOwn);
        Select(database);
        if ((target & PropagationTarget.AppendOnlyFile) != 0) replication.Member.Committed.LastWrite = replication.Offset + 1;
        if (!replication.Primary.Screen.UsesConfiguredNames)
        {
            replication.Append(encoded);
            return;
        }

        replication.Append(names.WithConfiguredName(encoded, _renamed));
        _renamed.Clear();
    }

    private void Select(int database)
    {
        replication.OwnHistory();
        if (replication.StreamDatabase == database) return;
        replication.StreamDatabase = database;
        _encoder.Clear();
        _encoder.Begin(2);
        _encoder.Add("SELECT"u8);
        _encoder.Add(database);
        replication.SelectBytes += _encoder.Bytes.Length;
        replication.Append(_encoder.Bytes);
    }
}
