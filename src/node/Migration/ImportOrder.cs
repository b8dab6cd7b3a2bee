using System.Collections.Generic;
using System.Text;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Bus;

namespace Hexad.Migration;

/// <summary>
/// CLUSTER MIGRATESLOTS: the source asks each target to import, one after the other. The client is answered when all have agreed, or the
/// first has not. It asks with CLUSTER SYNCSLOTS OFFER, which the user of the nodes may run.
/// </summary>
internal sealed class ImportOrder(
    NodeState node, ServingModule serving, KeyMigrations keyMigrations, SlotMigrations slotMigrations, Session session,
    List<(ClusterNode Target, SlotSet Slots)> orders, bool isForced)
    : IMigrationCaller
{
    private const int TimeoutMs = 5_000;

    private MigrationConnection? _connection;
    private SlotTask? _offer;
    private int _next;
    private int _greetingsAwaited;

    /// <summary>Asks the next target.</summary>
    public void Start()
    {
        ClusterNode target = orders[_next].Target;
        int port = target.ClusterPort(node.Options.TlsCluster);
        _offer = slotMigrations.Offer(target.Id, orders[_next].Slots, isForced);
        _connection = new MigrationConnection(node, serving, keyMigrations, new MigrateRequest(target.Address, port, 0, TimeoutMs));
        _connection.Serve(this);
    }

    /// <inheritdoc/>
    public void Send()
    {
        MigrationConnection to = _connection!;
        _greetingsAwaited = 0;
        if (node.Options.MasterAuth is { Length: > 0 } password)
        {
            _greetingsAwaited = 1;
            bool isNamed = node.Options.MasterUser is { Length: > 0 };
            to.Command(isNamed ? 3 : 2);
            to.Add("AUTH"u8);
            if (isNamed) to.Add(LosslessUtf8.GetBytes(node.Options.MasterUser!));
            to.Add(LosslessUtf8.GetBytes(password));
        }

        to.Command(isForced ? 6 : 5);
        to.Add("CLUSTER"u8);
        to.Add("SYNCSLOTS"u8);
        to.Add("OFFER"u8);
        to.Add(Encoding.ASCII.GetBytes(_offer!.Id.ToString()));
        to.Add(Encoding.ASCII.GetBytes(_offer.Slots.Describe(',')));
        if (isForced) to.Add("FORCE"u8);
        to.Flush();
    }

    /// <inheritdoc/>
    public bool Replied(string line)
    {
        // The length of the task's id, which follows; or the reply to AUTH.
        if (line.StartsWith('$') || (!line.StartsWith('-') && _greetingsAwaited-- > 0)) return true;
        if (line.StartsWith('-')) End($"ERR Target node refuses: {line[1..]}");
        else if (HexId.TryParse(line, out HexId task)) Accepted(task);
        else End($"ERR Target node {orders[_next].Target.Id} does not answer as Hexad does");
        return true;
    }

    /// <inheritdoc/>
    public void ConnectionLost(LinkFault fault)
    {
        _connection = null;
        End($"ERR Target node {orders[_next].Target.Id} cannot be reached");
    }

    private void Accepted(HexId task)
    {
        _offer = null;
        slotMigrations.Ordered(task, orders[_next].Target.Id, orders[_next].Slots);
        if (++_next == orders.Count)
        {
            End(null);
            return;
        }

        _connection!.Close();
        Start();
    }

    private void Withdraw()
    {
        if (_offer is not null) slotMigrations.Withdraw(_offer);
        _offer = null;
    }

    private void End(string? error)
    {
        Withdraw();
        _connection?.Close();
        session.EndWait(reply =>
        {
            if (error is null) reply.Ok();
            else reply.Error(error);
        });
    }
}
