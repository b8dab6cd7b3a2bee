using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Persistence.Aof;
using Hexad.RandomCalls;
using Hexad.Serving.Seam;
using Hexad.Storage;
using Xunit;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>
/// Random walks through the states of the append-only file, on a whole node whose file operations fail and hang. A crash at any point
/// leaves a prefix of the writes with all that were acknowledged, and a disk that works again ends all errors.
/// <c>HEXAD_EXPLORE</c> multiplies the number of walks.
/// </summary>
public sealed class AofExplorationTests
{
    private const int Walks = 100;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("length", "long")]
    public void No_order_of_writes_rewrites_switches_and_faults_loses_a_write_or_leaves_the_file_stuck(bool hasZeros)
    {
        HashSet<object> reached = [];
        int factor = int.TryParse(Environment.GetEnvironmentVariable("HEXAD_EXPLORE"), out int value) ? value : 1;
        Assert.All(Enumerable.Range(1, Walks * factor), seed => new Walk(seed, reached) { HasZeros = hasZeros }.Run());
        Assert.All(Enum.GetValues<WriterState>(), state => Assert.Contains(state, reached));
        Assert.All(Enum.GetValues<AofMode>(), mode => Assert.Contains(mode, reached));
        Assert.All(Enum.GetValues<RewriteStage>(), stage => Assert.Contains(stage, reached));
        Assert.All(Enum.GetValues<RewriteOutcome>().Skip(1), outcome => Assert.Contains(outcome, reached));
    }

    private sealed class Walk
    {
        private readonly Family _family = new();
        private readonly SeededRandom _random;
        private readonly HashSet<object> _reached;
        private readonly NetHost _node;
        private readonly List<NetClient> _writers = [];
        private readonly List<string> _story = [];
        private int _acknowledged;

        public Walk(int seed, HashSet<object> reached) =>
            (_random, _reached, _node) = (new SeededRandom((ulong)seed), reached, AofTests.Logging(_family));

        public bool HasZeros { get; init; }

        private AofModule Aof => _node.Node.Storage.Aof;

        public void Run()
        {
            if (HasZeros) Send("CONFIG SET aof-preallocate yes");
            for (int steps = 10 + _random.Below(50); steps > 0; steps--)
            {
                _story.Add(Act());
                Advance(_random.Percent(4) ? 1100 : _random.Pick(0, 0, 1, 1, 2, 5, 20));
            }

            _node.OnFileWork = null;
            if (_random.Percent(50)) Heal();
            _node.Kill();
            _node.EndHanging();
            _node.Boot();
            _family.Net.Run(300);
            Check(_node.IsUp, "The node does not start");
            string loaded = _family.Run(_node, "GET k").Split("\r\n")[1];
            Check(loaded.Length >= _acknowledged, $"'{loaded}' lacks some of {_acknowledged} writes");
            Check(loaded.Index().All(static it => it.Item == '0' + it.Index), $"'{loaded}' is no prefix of the writes");
        }

        private string Act()
        {
            FileVerb verb = _random.Pick(
                FileVerb.Append, FileVerb.Append, FileVerb.Sync, FileVerb.Replace, FileVerb.Truncate, FileVerb.Rename, FileVerb.Reserve);
            if (HasZeros && _random.Percent(8)) return Send($"CONFIG SET aof-preallocate {_random.Pick("yes", "yes", "no")}");
            if (HasZeros && _random.Percent(20)) verb = FileVerb.CutZeros;
            switch (_random.Below(16))
            {
                case 0 or 1: return Send("BGREWRITEAOF");
                case 2 or 3: return Send($"CONFIG SET appendonly {_random.Pick("yes", "yes", "no")}");
                case 4: return Send($"CONFIG SET appendfsync {_random.Pick("always", "everysec", "no")}");
                case 5 or 6:
                    _node.Step(() => Aof.RotateAt(0));
                    return "rotate";
                case 7:
                    FileFault fault = _random.Pick(FileFault.NoSpace, FileFault.NoSpace, FileFault.Other);
                    _node.OnFileWork = work =>
                    {
                        if (work.Verb == verb) (work.Fault, work.Error, _node.OnFileWork) = (fault, $"{fault}", null);
                    };
                    return $"fail {verb} with {fault}";
                case 8: return $"hang {_node.Hanging = verb}";
                case 9 or 10:
                    _node.EndHanging();
                    return "resume";
                default:
                    Write();
                    return "write";
            }
        }

        // Each character names its place, so a gap or a repetition shows.
        private void Write()
        {
            NetClient client = _node.Connect();
            client.Send("EVAL \"return redis.call('APPEND', 'k', string.char(48 + redis.call('STRLEN', 'k')))\" 0\r\n"u8.ToArray());
            if (Aof.State.Mode == AofMode.On) _writers.Add(client);
        }

        private string Send(string line)
        {
            _node.Connect().Run(line);
            return line;
        }

        private void Advance(int ms)
        {
            for (int i = 0; i <= ms; i++)
            {
                if (i > 0) _family.Net.Run(1);
                _reached.UnionWith([Aof.Writer.State, Aof.State.Mode, Aof.State.Stage, Aof.State.Outcome]);
                if (Aof.State.Mode != AofMode.On) _writers.Clear();
                _writers.RemoveAll(HasReply);
            }
        }

        private bool HasReply(NetClient writer)
        {
            string reply = writer.Read();
            if (reply.StartsWith(':')) _acknowledged = Math.Max(_acknowledged, int.Parse(reply[1..]));
            return reply.Length > 0 || writer.IsClosed;
        }

        private void Heal()
        {
            _story.Add("heal");
            _node.EndHanging();
            Advance(50);
            Send("CONFIG SET appendonly yes");
            bool IsWell() => Aof is { State: { Mode: AofMode.On, Stage: RewriteStage.Idle }, Writer.Appends.Error: "" };
            Check(_family.Net.RunUntil(IsWell, 70_000) >= 0, "The file stays unusable");
            int before = _acknowledged;
            Write();
            Advance(20);
            Check(_acknowledged > before, "A write is not acknowledged");
        }

        private void Check(bool holds, string fault) =>
            Assert.True(holds, holds ? null : $"{fault}: {string.Join(", ", _story)}\n{string.Join('\n', _node.Lines.TakeLast(12))}");
    }
}
