using System;
using System.Collections.Generic;
using System.Text;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Bench.Harness;
using Hexad.Client;
using Hexad.Core;
using Hexad.Processes;

namespace Hexad.Bench.Background;

/// <summary>The data, the core of the thread that runs commands, and the core of everything else.</summary>
internal sealed record Setup(DataSize Size, int NodeCore, int OtherCore);

/// <summary>One kind of background work on one server, which can be repeated.</summary>
internal abstract class BackgroundWork(ServerUnderTest server)
{
    public const int LimitMs = 600_000;

    public static readonly string[] Names = ["snapshot", "rewrite", "copy", "discarded-copy", "move", "index"];

    public ServerUnderTest Server => server;

    /// <summary>How often it is asked whether it is over.</summary>
    public virtual int PollMs => 10;

    /// <summary>Starts and fills the servers of a case, and adds them to <paramref name="started"/>.</summary>
    public static BackgroundWork Prepare(string name, ServerCommand command, Setup setup, List<ServerUnderTest> started)
    {
        string other = $"{setup.OtherCore}";
        string[] options =
        [
            "--repl-diskless-sync-delay", "0", "--client-output-buffer-limit", "replica 0 0 0", "--auto-aof-rewrite-percentage", "0",
            "--bio_cpulist", other, "--bgsave_cpulist", other, "--aof_rewrite_cpulist", other,
            "--appendonly", name == "rewrite" ? "yes" : "no", "--cluster-enabled", name == "move" ? "yes" : "no",
            "--cluster-allow-replica-migration", "no",
        ];
        ServerUnderTest server = Start(setup.NodeCore);
        BackgroundWork work = name switch
        {
            "snapshot" => new Saving(server, "BGSAVE", "rdb_bgsave_in_progress", "rdb_last_bgsave_status"),
            "rewrite" => new Saving(server, "BGREWRITEAOF", "aof_rewrite_in_progress", "aof_last_bgrewrite_status"),
            "copy" => new FullCopy(server, Start(setup.OtherCore)),
            "discarded-copy" => new DiscardedCopy(server, setup.Size.Keys),
            "move" => new SlotMove(server, Start(setup.OtherCore), setup.Size.Keys),
            _ => new IndexBuild(server),
        };
        string fill = work is IndexBuild ? "HSET doc:$n title 'a plain title' price $n" : "SET $k $v";
        Stage.Fill([server], new FillStep("each-key", new CallTemplate(fill)), setup.Size, new Requests());
        return work;

        ServerUnderTest Start(int core)
        {
            started.Add(ServerUnderTest.Start(command, core, options));
            return started[^1];
        }
    }

    /// <summary>Whether clients may use the key of a draw.</summary>
    public virtual bool IsForClients(Draw draw) => true;

    public abstract void Begin();

    public abstract bool IsOver();

    /// <summary>Checks the result, and waits until all is as before.</summary>
    public abstract void Undo();

    private static string Info(ServerUnderTest server, string section, string field) =>
        ServerProcess.FieldOf(server.Call("INFO", section).Text, field);

    private static void AwaitKeys(ServerUnderTest server, long count) => Patience.Until(
        () => server.Call("DBSIZE").Text == $"{count}" && Info(server, "memory", "lazyfree_pending_objects") == "0",
        $"{server.Command.Name} has {count} keys", LimitMs);

    private sealed class Saving(ServerUnderTest server, string command, string running, string status) : BackgroundWork(server)
    {
        public override void Begin() => Server.Call(command);

        public override bool IsOver() => Info(Server, "persistence", running) == "0";

        public override void Undo()
        {
            if (Info(Server, "persistence", status) != "ok") throw new CaseException($"{command} has failed in {Server.Command.Name}");
        }
    }

    private sealed class FullCopy(ServerUnderTest server, ServerUnderTest replica) : BackgroundWork(server)
    {
        public override void Begin() => replica.Call("REPLICAOF", "127.0.0.1", $"{Server.Port}");

        public override bool IsOver() => Info(replica, "replication", "master_link_status") == "up";

        // As a primary it has a history of its own, so the next copy is a full one again.
        public override void Undo()
        {
            replica.Call("REPLICAOF", "NO", "ONE");
            replica.Call("FLUSHALL", "SYNC");
            AwaitKeys(replica, 0);
        }
    }

    private sealed class DiscardedCopy(ServerUnderTest server, int keys) : BackgroundWork(server)
    {
        private (Connection Connection, Task Reader) _replica;
        private long _copiedBytes;

        public override void Begin()
        {
            Connection connection = Server.Connect();
            connection.Call("REPLCONF", "capa", "eof");
            connection.Write("PSYNC", "?", "-1");
            connection.Flush();
            _copiedBytes = 0;
            _replica = (connection, Task.Factory.StartNew(() => Discard(connection), TaskCreationOptions.LongRunning));
        }

        public override bool IsOver() =>
            Interlocked.Read(ref _copiedBytes) > keys && Info(Server, "persistence", "rdb_bgsave_in_progress") == "0";

        public override void Undo()
        {
            _replica.Connection.Abort();
            _replica.Reader.Wait();
            _replica.Connection.Dispose();
        }

        private void Discard(Connection connection)
        {
            try
            {
                while (true) Interlocked.Add(ref _copiedBytes, connection.ReadRaw(int.MaxValue).Length);
            }
            catch (ConnectionException) when (connection.IsAborted)
            {
                // The measurement is over.
            }
        }
    }

    private sealed class SlotMove : BackgroundWork
    {
        private const int LastSlot = (SlotIndex.Count / 2) - 1;
        private readonly ServerUnderTest _target;
        private readonly int _keys;

        public SlotMove(ServerUnderTest source, ServerUnderTest target, int keys) : base(source)
        {
            (_target, _keys) = (target, keys);
            source.Call("CLUSTER", "ADDSLOTSRANGE", "0", $"{SlotIndex.Count - 1}");
            source.Call("CLUSTER", "SET-CONFIG-EPOCH", "1");
            source.Call("CLUSTER", "MEET", "127.0.0.1", $"{target.Port}");
            source.Await("cluster_state:ok", "CLUSTER", "INFO");
            target.Await("cluster_state:ok", "CLUSTER", "INFO");
        }

        public override bool IsForClients(Draw draw) => SlotIndex.Of(Encoding.ASCII.GetBytes($"key:{draw.Key:D12}")).Value > LastSlot;

        public override void Begin() => Move(Server, _target);

        // A target names itself as the owner before it has saved that, and counts the keys only then.
        public override bool IsOver() => Array.Exists(_target.Call("CLUSTER", "NODES").Text.Split('\n'),
            static line => line.Contains("myself") && line.Contains($" 0-{LastSlot}")) && _target.Call("DBSIZE").Text != "0";

        public override void Undo()
        {
            AwaitKeys(Server, _keys - long.Parse(_target.Call("DBSIZE").Text));
            Move(_target, Server);
            AwaitKeys(_target, 0);
            AwaitKeys(Server, _keys);
        }

        private static void Move(ServerUnderTest from, ServerUnderTest to)
        {
            if (from.Command.Name != "Valkey") to.Call("CLUSTER", "MIGRATION", "IMPORT", "0", $"{LastSlot}");
            else from.Call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", $"{LastSlot}", "NODE", to.Call("CLUSTER", "MYID").Text);
        }
    }

    private sealed class IndexBuild(ServerUnderTest server) : BackgroundWork(server)
    {
        // FT.INFO is no cheap command.
        public override int PollMs => 200;

        public override void Begin() => Server.Call("FT.CREATE", "i", "PREFIX", "1", "doc:", "SCHEMA", "title", "TEXT", "price", "NUMERIC");

        public override bool IsOver() => Server.Call("FT.INFO", "i").Find("indexing")?.Text == "0";

        // The index is freed in the background.
        public override void Undo()
        {
            Server.Call("FT.DROPINDEX", "i");
            for (double beforeUs = 0; Server.CpuUs() - beforeUs > 10_000; Thread.Sleep(100)) beforeUs = Server.CpuUs();
        }
    }
}
