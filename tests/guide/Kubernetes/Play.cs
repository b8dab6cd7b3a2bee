using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Runtime.CompilerServices;
using Hexad.Client;
using Hexad.Processes;
using k8s.Models;
using Xunit;

namespace Hexad.Guide.Kubernetes;

/// <summary>Changes a release of the chart again and again while clients write, and prints how long they have waited.</summary>
internal sealed class Play
{
    private const string FolderVariable = "HEXAD_PLAY_FOLDER";
    private const string Mark = "play: ";

    private readonly List<string> _values = [];
    private Writers? _writers;

    private Play(Player player) => Player = player;

    public Player Player { get; }

    public Credentials Admin { get; set; } = Credentials.None;

    /// <summary>How the clients that write log in.</summary>
    public Credentials Client { get; set; } = Credentials.None;

    /// <summary>Runs the calling test again as the first process of new namespaces, in which all pods end with it.</summary>
    public static void Run(Action<Play> story, bool usesIpv6 = false, [CallerMemberName] string test = "")
    {
        if (Environment.GetEnvironmentVariable(FolderVariable) is { } inside)
        {
            var play = new Play(new Player(inside, new PodNetwork(usesIpv6)));
            story(play);
            Console.WriteLine($"{Mark}  {play._writers!.Verify()} writes were acknowledged, and none is lost");
            return;
        }

        Chart.Require();
        string[] namespaces = ["--net", "--pid", "--fork", "--kill-child", "--mount-proc"];
        Assert.SkipUnless(Shell.Run("unshare", [.. namespaces, "chroot", "--userspec=999:999", "/", "ip", "link"]).Code == 0,
            "Namespaces for pods cannot be made here: that needs root");
        string folder = Directory.CreateTempSubdirectory("hexad-play-").FullName;
        try
        {
            Outcome outcome = Shell.Run("unshare", [.. namespaces, "env", $"{FolderVariable}={folder}",
                "sh", "-c", "umask 022; exec \"$@\"", "sh",
                Environment.ProcessPath!, "-noColor", "-explicit", "on", "-method", $"*.{test}"], limitMs: 900_000);
            string[] report = [.. outcome.Output.Split('\n').Where(static line => line.StartsWith(Mark, StringComparison.Ordinal))];
            Console.WriteLine(string.Join('\n', report.Select(static line => line[Mark.Length..]).Prepend(test.Replace('_', ' '))));
            Assert.True(outcome.Code == 0 && report.Length > 0, outcome.ToString());
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>Makes Secrets for passwords and TLS, and sets the values that use them.</summary>
    public void Secure(Certificates authority)
    {
        (string certificate, string key) = authority.Issue("node");
        AddSecret("certificate", ("tls.crt", File.ReadAllText(certificate)), ("tls.key", File.ReadAllText(key)),
            ("ca.crt", File.ReadAllText(authority.Authority)));
        AddSecret("passwords", ("password", "--an \"admin\" $(word)"), ("bus-secret", "a long text"), ("shop-password", "for the shop"),
            ("monitor-password", "for graphs"));
        var tls = new TlsArguments();
        string[] options = ["--tls", "--cacert", authority.Authority, "--cert", certificate, "--key", key];
        for (int at = 0; at < options.Length; at++) Assert.True(tls.TryTake(options, ref at));
        Admin = new Credentials(null, "--an \"admin\" $(word)") { Tls = tls.Result };
        Client = new Credentials("shop", "for the shop") { Tls = tls.Result };
        _values.AddRange(["tls.secret=certificate", "auth.secret=passwords", "auth.users.shop=~shop:* +@read +@write"]);
    }

    /// <summary>The chart with all values so far, and these.</summary>
    public List<object> Render(params string[] values) => Chart.Render([.. _values, .. values]);

    /// <summary>Installs or upgrades the release with more values, and checks the shape of the cluster.</summary>
    public void Helm(string what, int shards, int replicas, params string[] values)
    {
        _values.AddRange([$"shards={shards}", $"replicas={replicas}", .. values]);
        Step(what, () => Player.Apply(Render()));
        AssertShape(shards, replicas);
    }

    /// <summary>Does something, and reports the longest wait of a client meanwhile. The clients start after the first step.</summary>
    public void Step(string what, Action action)
    {
        long start = Stopwatch.GetTimestamp();
        action();
        string wait = _writers is null ? "" : $", longest wait of a client {_writers.TakeLongestWaitMs()} ms";
        Console.WriteLine($"{Mark}  {what}: {Stopwatch.GetElapsedTime(start).TotalSeconds:F1} s{wait}");
        _writers ??= new Writers(Player, Client);
    }

    /// <summary>Every node knows all pods and no others, and each shard has its share of the slots, on different machines.</summary>
    public void AssertShape(int shards, int replicas)
    {
        Assert.Equal(shards * (replicas + 1), Player.Pods.Count);
        Dictionary<string, int> machines =
            Player.Pods.Keys.ToDictionary(pod => Ask(pod, "CLUSTER", "MYID").Text, pod => Player.Machines[pod]);
        foreach (int pod in Player.Pods.Keys)
        {
            string[][] nodes = [.. Ask(pod, "CLUSTER", "NODES").Text.TrimEnd().Split('\n').Select(static line => line.Split(' '))];
            Assert.Equal(machines.Keys.Order(), nodes.Select(static node => node[0]).Order());
            Assert.Equal(shards, nodes.Count(static node => node.Length > 8));
            Assert.All(nodes.GroupBy(static node => node[3] == "-" ? node[0] : node[3]),
                shard => Assert.Equal(replicas + 1, shard.Select(node => machines[node[0]]).Distinct().Count()));
            string info = Ask(pod, "INFO", "durability").Text;
            Assert.Equal(_values.Contains("durable=true") ? "on" : "off", InfoText.Field(info, "durability_mode"));
            Assert.Empty((InfoText.Field(info, "durability_voters")?.Split(',') ?? []).Except(machines.Keys));
        }
    }

    /// <summary>Sends a command to the node of a pod.</summary>
    public Reply Ask(int ordinal, params string[] command)
    {
        Pod pod = Player.Pods[ordinal];
        using Connection connection = Connection.Open(new Endpoint(pod.Address, pod.Port("redis")), new ConnectOptions { Tls = Admin.Tls });
        Assert.Null(Admin.Authenticate(connection));
        return connection.CallAsOperator(command, out _);
    }

    private void AddSecret(string name, params (string Key, string Text)[] entries) => Player.Secrets.Add(new V1Secret
    {
        Metadata = new V1ObjectMeta { Name = name },
        StringData = entries.ToDictionary(static entry => entry.Key, static entry => entry.Text),
    });
}
