using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Host.Sockets;
using Hexad.Tls;

namespace Hexad.Simulator.RealHost;

/// <summary>Where a client connects, and whether with TLS.</summary>
internal sealed record Door(SocketAddress Address, TlsContext? Tls = null);

/// <summary>Draws the clients of a schedule.</summary>
internal sealed class HostClients(HostWorld world, Kernel kernel, Door[] doors, Func<bool> isReady)
{
    private readonly List<HostClient> _all = [];

    public bool AreDone => _all.TrueForAll(static client => client.IsDone);

    public override string ToString() => string.Join("; ", _all.Where(static client => !client.IsDone).Take(5));

    public void AddOrdinary(bool mayGetBusy)
    {
        for (int left = 2 + world.Dice.Below(14); left > 0; left--)
        {
            Farewell farewell = world.OneOf(Farewell.Orderly, Farewell.Orderly, Farewell.HalfClose, Farewell.GivesUp, Farewell.Leaves);
            var requests = new HostRequests(world, $"c{_all.Count}", mayGetBusy);
            // Some connect at once, and others when an earlier one has gone.
            HostClient? before = _all.Count > 0 && world.OneIn(2) ? _all[world.Dice.Below(_all.Count)] : null;
            bool MayConnect() => isReady() && before is not { IsDone: false };
            if (farewell != Farewell.Leaves)
            {
                Add(requests.Mixed(mayBlock: farewell != Farewell.HalfClose), MayConnect, farewell);
            }
            else if (!mayGetBusy)
            {
                HostClient leaving = Add(requests.Unread(), MayConnect, farewell);
                Add(requests.UntilAllArePushed(), () => leaving.IsDone);
            }
        }

        if (world.OneIn(4)) Add([], isReady, Farewell.Stalls, Array.Find(doors, static door => door.Tls is not null));
    }

    /// <summary>
    /// Adds an endless script. Meanwhile long requests must get BUSY, and a crowd may use up the descriptors. Only when those clients have
    /// gone does an operator connect, to kill the script.
    /// </summary>
    public void AddEndlessScript(Func<bool> isRunning)
    {
        List<HostClient> meanwhile = [];
        int connectedCount = 0;
        for (int i = 0; i < 3; i++) meanwhile.Add(Add(LongRequest(), isReady));
        for (int left = world.OneOf(0, 3 * Kernel.MaxDescriptors); left > 0; left--)
            meanwhile.Add(Add([new Exchange(["PING"], static () => static _ => true)], isRunning, Farewell.GivesUp));
        Add([new Exchange(["EVAL", HostRequests.EndlessScript, "0"], () => IsKilled)], () => connectedCount == 3);
        Add([HostRequests.Exact("OK", "SCRIPT", "KILL")], () => meanwhile.TrueForAll(static client => client.IsDone));

        IEnumerable<Exchange> LongRequest()
        {
            yield return HostRequests.Exact("PONG", "PING") with { IsAwaited = true };
            connectedCount++;
            string value = new('v', world.OneOf(20_000, 40_000, 400_000));
            yield return new Exchange(["SET", "k", value], static () => static reply => reply.IsError("BUSY")) { After = isRunning };
        }
    }

    private bool IsKilled(Load.Reply reply)
    {
        world.Count(HostEvent.KilledScript);
        return reply.IsError("ERR Script killed");
    }

    private HostClient Add(IEnumerable<Exchange> requests, Func<bool> after, Farewell farewell = Farewell.Orderly, Door? door = null)
    {
        door ??= world.OneOf(doors);
        string name = $"c{_all.Count} at {(door.Tls is not null ? "TLS" : door.Address.Ip is null ? "the Unix socket" : "TCP")}";
        var client = new HostClient(world, name, Connect, requests.GetEnumerator()) { Farewell = farewell, After = after };
        _all.Add(client);
        world.Add(client);
        return client;

        PeerConnection Connect() =>
            new(kernel.Connect(door.Address) ?? throw new HostViolationException($"{name} finds no listener"), door.Tls);
    }
}
