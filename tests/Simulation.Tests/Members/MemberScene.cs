using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Options;
using Hexad.Replicating;
using Hexad.Serving.Seam;
using Hexad.Simulator.Load;
using Hexad.Simulator.Virtual;
using Xunit;

namespace Hexad.Simulation.Tests.Members;

/// <summary>A machine with one node, across its restarts.</summary>
internal sealed class MemberSeat(Machine machine, Action<NodeOptions> configure)
{
    public NodeId Id { get; } = new(HexId.FromRandom(1, 2, (ulong)machine.Index));

    public Machine Machine => machine;

    public Action<NodeOptions> Configure { get; set; } = configure;

    public Endpoint Address => new(machine.Address, 7000);

    public Process Process { get; set; } = null!;

    public MemberOccupant Rules => (MemberOccupant)Process.Occupant;

    public ShardMember Member => Rules.Member;

    public ReplicationModule Replication => Rules.Engine.Replication;
}

/// <summary>The members of one durable shard in the simulator. The test decides who leads and who follows.</summary>
internal sealed class MemberScene : IDisposable
{
    public const long Second = 1_000_000;
    public static readonly ShardId Shard = new(HexId.FromRandom(7, 7, 7));
    private readonly OperatorConsole _operator;
    private readonly List<MemberSeat> _seats = [];
    private long _terms;

    public MemberScene(ulong seed = 1)
    {
        World = new World(seed);
        _operator = new OperatorConsole(World, World.AddMachine("10.0.1.1"));
    }

    public World World { get; }

    public static void Always(NodeOptions options) => (options.AppendOnly, options.AppendFsync) = (true, AppendFsync.Always);

    public static void EverySecond(NodeOptions options) => options.AppendOnly = true;

    public static void Snapshots(NodeOptions options) => options.AppendOnly = false;

    /// <summary>A primary with a term, and a replica that has confirmed it.</summary>
    public (MemberSeat Primary, MemberSeat Replica) Pair(Action<NodeOptions> configure)
    {
        (MemberSeat primary, MemberSeat replica) = (Add(configure), Add(configure));
        Lead(primary);
        Follow(replica, primary);
        AwaitConfirmed(replica, primary);
        return (primary, replica);
    }

    public MemberSeat Add(Action<NodeOptions> configure, bool joins = true)
    {
        var seat = new MemberSeat(World.AddMachine($"10.0.0.{_seats.Count + 1}"), configure);
        _seats.Add(seat);
        Start(seat, joins);
        return seat;
    }

    public void Start(MemberSeat seat, bool joins = true)
    {
        if (!seat.Machine.IsOn) seat.Machine.SwitchOn();
        var options = new NodeOptions
        {
            Port = seat.Address.Port,
            Directory = "/data",
            ProtectedMode = false,
            DisklessSyncDelaySeconds = 0,
            EnableDebugCommand = ProtectedAction.Yes,
        };
        seat.Configure(options);
        seat.Process = new Process(World, seat.Machine, seat.Machine.Name, "/data",
            (process, seed) => new MemberOccupant(options, process, seed));
        if (joins)
        {
            seat.Member.Join(Shard, seat.Id, seat.Rules);
            seat.Member.Detach();
        }

        Await(() => seat.Member.IsLoaded && seat.Rules.Engine.State.IsListening && !seat.Rules.Engine.Storage.Aof.LacksBase);
    }

    public Term Lead(MemberSeat seat)
    {
        var term = new Term(0, ++_terms, seat.Id);
        seat.Member.BeginTerm(term);
        seat.Process.Nudge();
        return term;
    }

    public static void Follow(MemberSeat replica, MemberSeat primary)
    {
        replica.Replication.Follow(primary.Address.Address, primary.Address.Port);
        replica.Process.Nudge();
    }

    public void ShutDown(MemberSeat seat)
    {
        seat.Process.Terminate();
        Await(() => seat.Process.State == ProcessState.Ended);
    }

    public static Position ConfirmedBy(MemberSeat replica, MemberSeat primary) =>
        primary.Rules.Confirmations.GetValueOrDefault(replica.Id).Position;

    public void AwaitConfirmed(MemberSeat replica, MemberSeat primary) => Await(() =>
        primary.Rules.Confirmations.GetValueOrDefault(replica.Id) == (replica.Member.Life, primary.Member.Position)
        && primary.Member.Confirmable == primary.Member.Position.Offset);

    public void Await(Func<bool> condition, long withinUs = 20 * Second) =>
        Assert.True(World.RunUntil(condition, withinUs), string.Join('\n', _seats.ConvertAll(s => string.Join('\n', s.Process.LastLog))));

    public string Ask(MemberSeat seat, params string[] words) => _operator.Ask(seat.Address, words)?.Text ?? "closed";

    public void Send(MemberSeat seat, params string[] words) => _operator.Send(seat.Address, null, words);

    public void Dispose()
    {
        foreach (MemberSeat seat in _seats) seat.Process.Discard();
    }
}
