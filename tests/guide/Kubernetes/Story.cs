using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Processes;
using k8s;
using k8s.Models;
using Xunit;

namespace Hexad.Guide.Kubernetes;

/// <summary>Changes a release of the chart again and again while clients write, and prints how long they have waited.</summary>
internal sealed class Story
{
    private readonly List<string> _values;
    private readonly string _chart;
    private Writers? _writers;
    private long _longestMs;

    private Story(Tenant tenant, string chart) =>
        (Tenant, _chart, _values) =
            (tenant, chart, chart == Chart.Folder ? [Chart.Choices, $"dnsCacheSeconds={tenant.Site.DnsCacheSeconds}"] : []);

    public Tenant Tenant { get; }

    public Dictionary<int, Pod> Pods => Tenant.Pods;

    public Credentials Admin { get; set; } = Credentials.None;

    /// <summary>How the clients that write log in.</summary>
    public Credentials Client { get; set; } = Credentials.None;

    /// <summary>Runs a story in a namespace with this name, and reads back what the clients have written.</summary>
    public static void Run(string name, Action<Story> steps) => Run(name, Chart.Folder, steps);

    public static void Run(string name, string chart, Action<Story> steps)
    {
        var story = new Story(new Tenant(Site.Shared, name), chart);
        try
        {
            steps(story);
            // A standby has no steps and no clients of its own.
            (int acknowledged, int lost) = story._writers?.Verify() ?? (0, 0);
            story.Print($"{lost} of {acknowledged} acknowledged writes are lost; longest wait of a client {story._longestMs} ms");
            Assert.Equal(0, lost);
            story.Tenant.AssertNoCrash();
        }
        catch (Exception fault)
        {
            throw new InvalidOperationException(string.Concat(story.Tenant.Logs().Take(5).Select(Kubelet.Tail)), fault);
        }
        finally
        {
            story._writers?.Dispose();
        }

        // The processors are for the stories that still run.
        story.Tenant.Kubectl("delete statefulset hexad");
    }

    /// <summary>Makes Secrets for passwords and TLS, and sets the values that use them.</summary>
    public void Secure(Certificates authority)
    {
        (string certificate, string key) = authority.Issue("node");
        Tenant.AddSecret("certificate", ("tls.crt", File.ReadAllText(certificate)), ("tls.key", File.ReadAllText(key)),
            ("ca.crt", File.ReadAllText(authority.Authority)));
        Tenant.AddSecret("passwords", ("password", "--an \"admin\" $(word)"), ("bus-secret", "a long text"),
            ("shop-password", "for the shop"), ("monitor-password", "for graphs"));
        var tls = new TlsArguments();
        string[] options = ["--tls", "--cacert", authority.Authority, "--cert", certificate, "--key", key];
        for (int at = 0; at < options.Length; at++) Assert.True(tls.TryTake(options, ref at));
        Admin = new Credentials(null, "--an \"admin\" $(word)") { Tls = tls.Result };
        Client = new Credentials("shop", "for the shop") { Tls = tls.Result };
        _values.AddRange(["tls.secret=certificate", "auth.secret=passwords", "auth.users.shop=~shop:* +@read +@write"]);
    }

    /// <summary>Runs <c>helm upgrade --install</c> with all values so far, and these for once. It waits only for the hooks.</summary>
    public Outcome Submit(params string[] values) => Tenant.Helm(["upgrade", "--install", "hexad", _chart, "--timeout=15m",
        .. _values.Concat(values).Select(static value => $"--set={value}")]);

    /// <summary>Runs an upgrade that has to fail in a hook, whose log has the reason.</summary>
    public void AssertRefused(string hook, string reason, params string[] values)
    {
        Assert.NotEqual(0, Submit(values).Code);
        Assert.Contains(reason, Tenant.LogOf(hook), StringComparison.Ordinal);
    }

    /// <summary>Installs or upgrades the release with more values, waits for the result, and checks the shape of the cluster.</summary>
    public void Upgrade(string what, int shards, int replicas, params string[] values)
    {
        Step(what, () => Change([$"shards={shards}", $"replicas={replicas}", .. values]));
        AssertShape(shards, replicas);
    }

    /// <summary>Installs or upgrades the release with more values, and waits for the result.</summary>
    public void Change(params string[] values)
    {
        _values.AddRange(values);
        Complete(Submit());
    }

    /// <summary>Returns once each client has had a write acknowledged since the call.</summary>
    public void AwaitWrites() => _writers!.AwaitWrites();

    public void WithoutClients(Action action) => _writers!.Hold(action);

    /// <summary>Waits for the result of a command of Helm, which has to have succeeded.</summary>
    public void Complete(Outcome helm)
    {
        Assert.True(helm.Code == 0, helm.ToString());
        Tenant.AwaitRest();
    }

    /// <summary>Does something, and reports the longest wait of a client meanwhile. The clients start after the first step.</summary>
    public void Step(string what, Action action)
    {
        long start = Stopwatch.GetTimestamp();
        action();
        string report = $"{what}: {Stopwatch.GetElapsedTime(start).TotalSeconds:F0} s";
        if (_writers?.TakeLongestWait() is var (waitMs, fault))
        {
            _longestMs = Math.Max(_longestMs, waitMs);
            report += $", longest wait of a client {waitMs} ms{(waitMs >= 1000 && fault != "" ? $" ({fault})" : "")}";
        }

        Print(report);
        string service = _chart == Chart.Folder ? "hexad-client" : "hexad";
        _writers ??= new Writers(new Endpoint($"{service}.{Tenant.Name}.svc", 6379), () => Client);
    }

    /// <summary>Every node knows all pods and no others, and each shard has its share of the slots, on different machines.</summary>
    public void AssertShape(int shards, int replicas)
    {
        Dictionary<int, Pod> pods = Pods;
        int spares = _values.Contains("manager.enabled=true") ? 1 : 0;
        Assert.Equal((shards * (replicas + 1)) + spares, pods.Count);
        Dictionary<string, string> machines =
            pods.ToDictionary(pod => Ask(pod.Key, "CLUSTER", "MYID").Text, static pod => pod.Value.Definition.Spec.NodeName);
        // A shrink keeps the first pods, which the scheduler may have put on one machine.
        int spread = Math.Min(replicas + 1, machines.Values.Distinct().Count());
        foreach (int pod in pods.Keys)
        {
            string[][] nodes = NodesKnownTo(pod);
            Assert.Equal(machines.Keys.Order(), nodes.Select(static node => node[0]).Order());
            Assert.Equal(shards, nodes.Count(static node => node.Length > 8));
            Assert.All(nodes.GroupBy(static node => node[3] == "-" ? node[0] : node[3])
                    .Where(static shard => shard.Any(static node => node.Length > 8)),
                shard => Assert.Equal(spread, shard.Select(node => machines[node[0]]).Distinct().Count()));
            if (nodes.Any(static node => node is [_, _, "myself,master", _, _, _, _, _])) continue;
            string info = Ask(pod, "INFO", "durability").Text;
            Assert.Equal(_values.Contains("durable=true") ? "on" : "off", InfoText.Field(info, "durability_mode"));
            Assert.Empty((InfoText.Field(info, "durability_voters")?.Split(',') ?? []).Except(machines.Keys));
        }
    }

    /// <summary>After elections, waits until each node has heard which primary each other one has.</summary>
    public void AwaitAgreement() => Tenant.Await(() => Pods.Keys
        .Select(pod => string.Join(' ', NodesKnownTo(pod).Select(static node => $"{node[0]}:{node[3]}").Order())).Distinct().Count() == 1,
        "all nodes agree on their roles");

    /// <summary>The pods are in all zones, each node knows its own, and no shard has two members in one.</summary>
    public void AssertZones()
    {
        Dictionary<int, string> zones = Pods.ToDictionary(static pod => pod.Key,
            pod => Tenant.Site.Core.ReadNode(pod.Value.Definition.Spec.NodeName).GetLabel(Tenant.ZoneLabel));
        Assert.Equal(3, zones.Values.Distinct().Count());
        Assert.All(zones, pod => Assert.Equal(pod.Value, Option(pod.Key, "availability-zone")));
        Assert.All(zones.GroupBy(pod => Ask(pod.Key, "CLUSTER", "MYSHARDID").Text, static pod => pod.Value), Assert.Distinct);
    }

    public string Option(int ordinal, string name) => Ask(ordinal, "CONFIG", "GET", name).Elements[1].Text;

    /// <summary>Sends a command to the node of a pod.</summary>
    public Reply Ask(int ordinal, params string[] command)
    {
        using Connection connection = Connection.Open(new Endpoint(Pods[ordinal].Address, 6379), new ConnectOptions { Tls = Admin.Tls });
        Assert.Null(Admin.Authenticate(connection));
        return connection.CallAsOperator(command, out _);
    }

    /// <summary>Waits until the node of a pod is in no cluster.</summary>
    public void AwaitOutsider(int ordinal) => Tenant.Await(
        () => Pods.GetValueOrDefault(ordinal)?.Get("metrics", "/health/member")?.Text == "not in a cluster\n",
        $"pod {ordinal} is an outsider");

    private void Print(string line) => Console.WriteLine($"{Tenant.Site.Version} {Tenant.Name,-10} {line}");

    private string[][] NodesKnownTo(int pod) =>
        [.. Ask(pod, "CLUSTER", "NODES").Text.TrimEnd().Split('\n').Select(static line => line.Split(' '))];
}
