// Checks that no client learns of a write that is lost later by another way than reading its key:
//
//   one connection opts out, and sets a new key ─ OK ─▶ another asks for KEYS, SCAN or DBSIZE ─ a reply in the same term ─▶ a sighting
//                                               └─────▶ a third is subscribed to keyspace notifications ─ the key's name ─▶ a sighting
//
// A sighting is a read in the history that has found the key. So is each audit, which looks into the owner of the slot.
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Core;
using Hexad.Histories;
using Hexad.Simulator.Checks;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Load;

/// <summary>Writes keys without waiting for durability, and looks for them in notifications and listings.</summary>
internal sealed class Onlooker : IStation, IScheduled
{
    /// <summary>notify-keyspace-events of the nodes.</summary>
    public const string Events = "K$";

    private const string Channel = "__keyspace@0__:";
    private const long HurriedPauseUs = 50_000, PauseUs = 500_000, TimeoutUs = 5_000_000;
    private const int Tags = 32;
    private readonly World _world;
    private readonly VirtualLoad _load;
    private readonly IReadOnlyList<NodeSeat> _seats;
    private readonly Dictionary<(NodeSeat, Purpose), Line> _lines = [];
    private readonly Dictionary<string, Beacon> _beacons = [];

    public Onlooker(Machine machine, VirtualLoad load, IReadOnlyList<NodeSeat> seats)
    {
        (Machine, _world, _load, _seats) = (machine, machine.World, load, seats);
        _world.At(_world.NowUs, this, 0);
    }

    private enum Purpose
    {
        Writing,
        Listing,
        Listening,
    }

    public Machine Machine { get; }

    private History History => _load.Workload.History;

    /// <summary>Adds to the history whether each key that was sighted is there.</summary>
    public void Audit(Func<int, NodeSeat?> ownerOf)
    {
        foreach (Beacon beacon in _beacons.Values)
        {
            if (ownerOf(beacon.Slot) is not { } owner || owner.Process!.IsInScript) continue;
            bool isThere = owner.Occupant.Place(beacon.Key.Name) == KeyPlace.Visible;
            if (beacon.IsSighted) Read(beacon, "audit", _world.NowUs, isThere, owner.Occupant.NewMark());
            else if (!isThere && beacon.Written is not null) _world.Counters.Count(Counter.LostUnseenWrites);
            if (!isThere) beacon.Written = null;
        }
    }

    void IScheduled.Fire(int kind, long argument)
    {
        SeededRandom dice = _world.ChanceOfClients;
        _world.At(_world.NowUs + 1 + dice.Below(_load.IsHurrying ? HurriedPauseUs : PauseUs), this, 0);
        if (_load.Workload.IsPaused || _load.Workload.IsAuditing) return;
        string name = $"{{b{dice.Below(Tags)}}}beacon{_beacons.Count}";
        int slot = SlotIndex.Of(Encoding.Latin1.GetBytes(name)).Value;
        foreach (NodeSeat seat in _seats)
        {
            if (seat.Shards?.Leading?.Slots.Has(slot) != true || _beacons.ContainsKey(name) || Free(seat, Purpose.Writing) is not { } line)
                continue;
            Free(seat, Purpose.Listening);
            var key = new Key(name, KeyModel.Register);
            var write = new Operation(Histories.Access.Write(key, id: 1)) { Slot = slot, Commands = "SET", OptsOut = true };
            History.Invoke(write, _world.NowUs);
            Ask(line, _beacons[name] = new Beacon(key, slot, _world.NowUs), "SET", name, "1");
        }
    }

    void IStation.Opened(Socket socket)
    {
        var line = (Line)socket.Tag!;
        if (line.Purpose == Purpose.Writing) socket.Send(Requests.Encode("CLIENT", "DURABILITY", "OFF"));
        if (line.Purpose == Purpose.Listening) socket.Send(Requests.Encode("PSUBSCRIBE", Channel + "*beacon*"));
        line.IsReady = line.Purpose != Purpose.Writing;
    }

    void IStation.Readable(Socket socket)
    {
        var line = (Line)socket.Tag!;
        while (socket.IsOpen && socket.TryPeek(out ReadOnlySpan<byte> bytes, out object? mark))
        {
            line.Reader.Add(bytes);
            socket.Consume(bytes.Length);
            while (socket.IsOpen && line.Reader.TryTake(out Reply reply)) Heard(line, reply, mark as Position);
        }

        if (socket.IsAtEnd) socket.Close();
    }

    void IStation.Writable(Socket socket)
    {
    }

    void IStation.Failed(Socket socket, Serving.Seam.LinkFault fault) => socket.Close();

    /// <summary>A connection that is open and awaits no reply. If there is none, one is opened for the next time.</summary>
    private Line? Free(NodeSeat seat, Purpose purpose)
    {
        if (_lines.TryGetValue((seat, purpose), out Line? line) && line.Process == seat.Process
            && (line.Socket.IsOpen || line.Socket.IsDialling))
        {
            if (line is { IsReady: true, Awaited: null }) return line;
            if (_world.NowUs - line.UsedAtUs < TimeoutUs) return null;
        }

        line?.Socket.Close();
        var socket = new Socket(_world, this);
        socket.Tag = _lines[(seat, purpose)] = new Line(seat, seat.Process, purpose, socket) { UsedAtUs = _world.NowUs };
        socket.Dial(seat.Address, 1000);
        return null;
    }

    private void Ask(Line line, Beacon beacon, params string[] request)
    {
        (line.Awaited, line.Command, line.UsedAtUs) = (beacon, request[0], _world.NowUs);
        line.Socket.Send(Requests.Encode(request));
    }

    private void Heard(Line line, Reply reply, Position? mark)
    {
        Beacon? beacon = line.Awaited;
        (line.Awaited, line.IsReady) = (null, true);
        if (reply.Sign == '-')
        {
            line.Socket.Close();
        }
        else if (line.Purpose == Purpose.Listening)
        {
            // A replica notifies of what it has received. The promise does not cover that, and its record may be behind its stream.
            Position? promised = mark is { IsReplica: true } ? mark with { Record = null } : mark;
            if (reply.Text.Split(' ') is ["pmessage", _, string channel, _])
                Sight(_beacons[channel[Channel.Length..]], "a notification", Counter.NotifiedWrites, promised);
        }
        else if (beacon is not null && line.Purpose == Purpose.Writing)
        {
            beacon.Written = mark;
            string[][] listings = [["DBSIZE"], ["KEYS", beacon.Key.Name], ["SCAN", "0", "MATCH", beacon.Key.Name, "COUNT", "100000"]];
            if (Free(line.Seat, Purpose.Listing) is { } listing)
                Ask(listing, beacon, listings[_world.ChanceOfClients.Below(listings.Length)]);
        }
        else if (beacon?.Written?.Record is { } record && mark?.Record?.Term == record.Term && mark.Record.Shard == record.Shard
            && (line.Command == "DBSIZE" || reply.Text.Contains(beacon.Key.Name, StringComparison.Ordinal)))
        {
            Sight(beacon, line.Command, Counter.ListedWrites, mark);
        }
    }

    private void Sight(Beacon beacon, string how, Counter counter, Position? mark)
    {
        // A replica notifies of what it applies, which may be lost like any read from it.
        if (mark?.Record is null) return;
        beacon.IsSighted = true;
        _world.Counters.Count(counter);
        Read(beacon, how, beacon.InvokedUs, isThere: true, mark);
    }

    private void Read(Beacon beacon, string how, long invokedUs, bool isThere, object? mark)
    {
        var read = Histories.Access.Read(beacon.Key);
        var operation = new Operation(read) { Slot = beacon.Slot, Commands = how };
        History.Invoke(operation, invokedUs);
        read.Found = isThere ? 1 : 0;
        History.Acknowledge(operation, _world.NowUs, mark);
    }

    private sealed record Beacon(Key Key, int Slot, long InvokedUs)
    {
        /// <summary>The node that has set it, if its reply has come.</summary>
        public Position? Written { get; set; }

        public bool IsSighted { get; set; }
    }

    private sealed class Line(NodeSeat seat, Process? process, Purpose purpose, Socket socket)
    {
        public NodeSeat Seat => seat;

        public Process? Process => process;

        public Purpose Purpose => purpose;

        public Socket Socket => socket;

        public ReplyReader Reader { get; } = new();

        public bool IsReady { get; set; }

        public Beacon? Awaited { get; set; }

        public string Command { get; set; } = "";

        public long UsedAtUs { get; set; }
    }
}
