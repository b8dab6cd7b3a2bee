using System;
using System.Text;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>The operator edits a machine's files. An edit takes effect or is named, and a bad one stops nothing.</summary>
internal static class FileEdits
{
    private static readonly (string File, string Line)[] Ineffective =
    [
        ("common.conf", "slowlog-max-len 77"), ("common.conf", "metrics-port 9500"), ("machine.conf", "replicas 3"),
        ("machine.conf", "hostnames db.example"),
    ];

    private static readonly (string File, string Line)[] Bad =
    [
        ("common.conf", "io-thread 2"), ("common.conf", "cluster-enabled no"), ("common.conf", "bind 10.9.9.9"),
        ("common.conf", "rename-command NOSUCH other"), ("common.conf", "cluster-config-file other.conf"),
        ("node-1/node.conf", "dir /nowhere"), ("machine.conf", "port 6378"), ("machine.conf", "spares maybe"),
    ];

    public static void EditOptions(ManagedLife life)
    {
        Server server = life.Dice.Of(life.AnyRegion.Members);
        string ident = $"{life.Dice.Between(600, 4000)}";
        (string file, string line) = life.Dice.Of(Ineffective);
        using var allowance = life.Outages.Allow(Impact.Failover, server.Region);
        // This edit stays for the rest of the life.
        Append(life, server, "common.conf", $"syslog-ident {ident}");
        using Undo edit = Append(life, server, file, line);
        life.Operator.Achieve(() => server, static () => "service restart");
        life.ComeToRest();
        foreach (Endpoint node in server.Nodes)
        {
            string? found = life.Insist(node, "CONFIG", "GET", "syslog-ident").Find("syslog-ident")?.Text;
            ClusterLife.Require(found == ident, Rule.NoFalseOk, $"{node} has syslog-ident {found} after an edit to {ident}");
        }

        RequireNamed(life.Operator.Type(server.Region.Any, "status"), $"{line.Split(' ')[0]} in {Server.Root}/{file}");
    }

    public static void BreakOptions(ManagedLife life)
    {
        life.ComeToRest();
        Server server = life.Dice.Of(life.AnyRegion.Members);
        VirtualTool? service = server.Service;
        (string file, string line) = life.Dice.Of(Bad);
        using Undo edit = Append(life, server, file, line);
        Result[] results = [life.Operator.Type(server, "service restart"), life.Operator.Type(server.Region.Any, "status")];
        foreach (Result result in results)
        {
            ClusterLife.Require(!result.IsOk, Rule.NoFalseOk, $"{result.Arguments[0]} accepts '{line}' in {file}");
            RequireNamed(result, $"{file}, line ");
        }

        ClusterLife.Require(server.Service == service, Rule.NoDestruction, $"a restart with '{line}' in {file} has stopped {server}");
    }

    private static void RequireNamed(Result result, string text) => ClusterLife.Require(
        result.Output.Contains(text, StringComparison.Ordinal), Rule.NoFalseOk, $"{result.Arguments[0]} does not name {text}");

    private static Undo Append(ManagedLife life, Server server, string file, string line)
    {
        life.Tell($"{server}: '{line}' is added to {file}");
        string before = server.Read(file)!;
        Save((before + line + "\n").ReplaceLineEndings(life.Dice.Of("\n", "\r\n")));
        return new Undo(() => Save(before));

        void Save(string text) => server.Hardware.Disk.Place($"{Server.Root}/{file}", Encoding.UTF8.GetBytes(text));
    }
}
