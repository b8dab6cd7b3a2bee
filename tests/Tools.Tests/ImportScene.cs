using System;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Hexad.Transfer;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>A single server and a durable cluster with the log, key groups and 16 databases, for the command lines of import.</summary>
internal sealed class ImportScene(VirtualWorld world)
{
    private int _machines;

    public Machine Source { get; set; } = null!;

    public Machine[] Nodes { get; private set; } = [];

    public ITool Follower { get; private set; } = null!;

    public VirtualWorld World => world;

    public string Folder => world.Folder;

    /// <summary>The one-server port of a node that responds.</summary>
    public Endpoint Cluster => new(Nodes.First(static node => node.Responds).Host, Machine.PrimaryPort);

    public static void Play(Action<ImportScene> test, int replicas = 0, bool isSingleShard = false)
    {
        using var world = new VirtualWorld(StorySeed.Of(1), log: null);
        world.Run(() =>
        {
            var scene = new ImportScene(world);
            scene.Source = scene.Add("");
            scene.Nodes = [.. Enumerable.Range(0, isSingleShard ? 3 : 3 + 3 * replicas).Select(_ => scene.Add(
                $"cluster-enabled yes\nprimary-port {Machine.PrimaryPort}\nappendonly yes\nappendfsync always\nenable-debug-command yes\n"
                + (isSingleShard ? "cluster-single-shard yes" : "cluster-databases 16")))];
            Ambient.Sleep(100);
            Finish(scene.Start($"create {string.Join<Machine>(' ', scene.Nodes)} --cluster-replicas {replicas} --cluster-durable "
                + $"--cluster-changes{(isSingleShard ? "" : " --cluster-key-groups")}"));
            test(scene);
        });
    }

    /// <summary>Sends commands on one connection, and returns the last reply.</summary>
    public static string Ask(Endpoint server, params string[] commands)
    {
        using var connection = Connection.Open(server);
        return commands.Select(command => TextOf(connection.Call(command.Split(' ')))).ToArray()[^1];
    }

    public static string Finish(ITool tool, int exitCode = 0)
    {
        Assert.True(tool.WaitForExit(120_000) && tool.ExitCode == exitCode, tool.Output);
        return tool.Output;
    }

    public Machine Add(string options)
    {
        Machine machine = world.AddMachine($"10.0.1.{++_machines}", balancer: "");
        machine.Install($"protected-mode no\nrepl-diskless-sync-delay 0\n{options}");
        return machine;
    }

    /// <summary>Three primaries that serve without each other. The first has the key b, with the value 1.</summary>
    public Machine[] AddSourceCluster()
    {
        Machine[] old = [.. Enumerable.Range(0, 3).Select(_ => Add("cluster-enabled yes\ncluster-require-full-coverage no"))];
        Ambient.Sleep(100);
        Finish(Start($"create {string.Join<Machine>(' ', old)}"));
        Until(() => Ask(old[0].Endpoint, "SET b 1") == "OK");
        return old;
    }

    public ITool Start(string command) => world.StartTool(["--cluster", .. command.Split(' '), "--cluster-yes"], "");

    public ITool Import(string options) => Start($"import {Cluster} --cluster-from redis://10.0.1.1 {options}");

    /// <summary>Follows or cuts over at a terminal, at which the operator gives this answer.</summary>
    public ITool ImportAtTerminal(bool cutsOver, string answer) => ImportAtTerminal(
        new ClusterRequest { Command = "import", From = $"{Source}", Follow = !cutsOver, Import = new() { CutsOver = cutsOver } }, answer);

    public ITool ImportAtTerminal(ClusterRequest request, string answer)
    {
        Endpoint cluster = Cluster;
        return new VirtualTool(world, output =>
        {
            using var input = new MemoryStream(Encoding.UTF8.GetBytes(answer + "\n"));
            var terminal = new ToolConsole(input, output, output) { InputIsTerminal = true, OutputIsTerminal = true };
            var log = new ClusterLog(terminal, ClusterLog.CommandsFor());
            return new ClusterImport(request, log).Run(cluster);
        });
    }

    public void StartFollower(string option = "") => Follower = Import($"--cluster-follow {option}".TrimEnd());

    public void Follow()
    {
        StartFollower();
        AwaitOutput(">>> Following");
    }

    public void AwaitOutput(string text) => Until(() => Follower.Output.Contains(text, StringComparison.Ordinal));

    public void Until(Func<bool> holds)
    {
        for (long endMs = Ambient.NowMs + 60_000; !holds(); Ambient.Sleep(5)) Assert.True(Ambient.NowMs < endMs, Follower?.Output);
    }

    /// <summary>Sends commands to the source, which must accept all.</summary>
    public void Write(params string[] commands)
    {
        using var connection = Connection.Open(Source.Endpoint);
        foreach (Reply reply in commands.Select(command => connection.Call(command.Split(' ')))) Assert.False(reply.IsError, reply.Text);
    }

    /// <summary>Cuts over with a full comparison, and checks how often the last follower has copied.</summary>
    public string CutOver(int copies)
    {
        ITool tool = Import("--cluster-cut-over --cluster-compare");
        Assert.True(tool.WaitForExit(120_000) && tool.ExitCode == 0, tool.Output + Follower.Output);
        Assert.True(Finish(Follower).Split(">>> Copying").Length - 1 == copies, Follower.Output);
        Assert.StartsWith("NOREPLICAS", Ask(Source.Endpoint, "SET late 1"), StringComparison.Ordinal);
        Assert.Equal("OK", Ask(Cluster, "MSET {a}new 1 {b}new 2 {c}new 3"));
        return tool.Output;
    }

    private static string TextOf(Reply reply) => reply.IsAggregate ? string.Join(' ', reply.Elements.Select(TextOf)) : reply.Text;
}
