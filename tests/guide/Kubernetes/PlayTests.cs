using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Processes;
using k8s.Models;
using Xunit;

namespace Hexad.Guide.Kubernetes;

/// <summary>Plays the rendered chart on real processes. "make test" runs the first story, and scripts/play-chart all of them.</summary>
public sealed class PlayTests
{
    private const string Library = "#!lua name=shop\nredis.register_function('one', function() return 1 end)";

    [Fact]
    public void A_durable_cluster_is_updated_shrunk_and_grown_again() => Play.Run(static play =>
    {
        using var authority = new Certificates();
        play.Secure(authority);
        play.Helm("install 3 × 2", 3, 1, "durable=true", "serviceMonitor.enabled=true");
        Assert.Equal($"{Launch.MachineBytes / 4 * 3}", play.Ask(0, "CONFIG", "GET", "maxmemory").Elements[1].Text);
        Assert.DoesNotContain("admin", File.ReadAllText($"/proc/{play.Player.Pods[0].ProcessId}/cmdline"), StringComparison.Ordinal);
        AssertMetrics(play);

        play.Helm("rolling update", 3, 1, "resources.limits.memory=1Gi");
        Assert.Equal($"{768 << 20}", play.Ask(0, "CONFIG", "GET", "maxmemory").Elements[1].Text);
        Pod first = play.Player.Pods[0];
        play.Helm("shrink to 2 × 2", 2, 1);
        play.Helm("grow to 3 × 2 onto the old volumes", 3, 1);
        Assert.Same(first, play.Player.Pods[0]);
    });

    [Fact(Explicit = true)]
    public void A_durable_cluster_changes_its_shape() => Play.Run(static play =>
    {
        play.Helm("install 3 × 2", 3, 1, "durable=true");
        Assert.Equal(3, play.Player.Pods.Keys.Count(pod => !play.Ask(pod, "FUNCTION", "LOAD", Library).IsError));
        play.Helm("grow to 4 × 2 during a rolling update", 4, 1, "config.maxmemory=500mb");
        Assert.All(play.Player.Pods.Keys, pod => Assert.Single(play.Ask(pod, "FUNCTION", "LIST").Elements));
        Assert.Equal($"{500 << 20}", play.Ask(0, "CONFIG", "GET", "maxmemory").Elements[1].Text);
        play.Helm("regroup as 3 × 3", 3, 2);
        play.Helm("shrink to 2 × 3", 2, 2);
        play.Helm("regroup as 3 × 2", 3, 1);
        play.Player.Machines = [0, 0, 1, 1, 2, 2];
        play.Helm("rolling update onto other machines", 3, 1, "image.tag=next");
        play.Player.Machines = [0, 1, 2, 2, 0, 1];
        play.Helm("and back", 3, 1, "image.tag=latest");
        play.Helm("shrink to 1 × 3", 1, 2);
    });

    [Fact(Explicit = true)]
    public void A_durable_cluster_loses_pods_and_volumes() => Play.Run(static play =>
    {
        Player player = play.Player;
        play.Helm("install 4 × 2", 4, 1, "durable=true");
        play.Step("a shrink fails while a pod that goes is down", () =>
        {
            player.Stop(7);
            List<object> smaller = play.Render("shards=3");
            IList<string> arguments = Player.Jobs(smaller, "pre-upgrade")[^1].Spec.Template.Spec.Containers[0].Args;
            arguments[arguments.IndexOf("--patience") + 1] = "10";
            Assert.Contains("is to leave, but does not respond", player.TryHooks(smaller, "pre-upgrade"));
            player.Start(7);
            player.AwaitReady(7);
        });
        play.Helm("shrink to 3 × 2", 3, 1);
        play.Step("a pod loses its volume", () =>
        {
            player.Stop(0);
            Directory.Delete(player.Volume(0), recursive: true);
            player.Start(0);
            AwaitOutsider(player, 0);
        });
        play.Helm("an upgrade without changes takes it in", 3, 1);
        play.Step("all pods stop, and start with new addresses", () =>
        {
            player.Stop([.. player.Pods.Keys]);
            player.Apply(play.Render().FindAll(static rendered => rendered is not V1Job { Metadata.Name: "hexad-shrink" }));
        });
        play.AssertShape(3, 1);
    });

    [Fact(Explicit = true)]
    public void Upgrades_overlap_fail_and_are_rolled_back() => Play.Run(static play =>
    {
        Player player = play.Player;
        play.Helm("install 3 × 2", 3, 1, "durable=true");
        play.Step("upgrades with which the nodes could not start fail", () =>
        {
            Assert.Contains("Did you mean 'maxmemory-policy'", player.TryHooks(play.Render("config.maxmemroy-policy=x"), "pre-upgrade"));
            Assert.Contains("does not have cluster-single-shard=yes",
                player.TryHooks(play.Render("singleShard=true", "shards=1", "replicas=5"), "pre-upgrade"));
        });
        play.Step("an upgrade ends after its hook has removed a shard, and is rolled back", () =>
        {
            Assert.Null(player.TryHooks(play.Render("shards=2"), "pre-upgrade"));
            AwaitOutsider(player, 5);
            player.RollBack(play.Render());
        });
        play.AssertShape(3, 1);
        play.Step("a hook removes a shard while the last job waits for a rolling update", () =>
        {
            player.Submit(play.Render("image.tag=next"));
            Patience.Until(() => player.JobLog.Contains("does not have proc-title-template", StringComparison.Ordinal), "the job waits");
            Assert.Null(player.TryHooks(play.Render("image.tag=next", "shards=2"), "pre-upgrade"));
            Patience.Until(() => player.JobLog.Contains("has asked for 4 nodes", StringComparison.Ordinal), "the job gives way",
                explanation: player.Logs);
            AwaitOutsider(player, 4);
            AwaitOutsider(player, 5);
        });
        play.Helm("that upgrade goes on", 2, 1, "image.tag=next");
    });

    [Fact(Explicit = true)]
    public void A_shrink_evicts_no_keys() => Play.Run(static play =>
    {
        play.Helm("install 4 × 2", 4, 1, "durable=true", "config.maxmemory=20mb", "config.maxmemory-policy=allkeys-lru");
        string value = new('v', 40_000);
        int[] primaries = [.. play.Player.Pods.Keys.Where(pod => play.Ask(pod, "ROLE").Elements[0].Text == "master")];
        for (int key = 0; key < 1500; key++) Assert.Contains(primaries, pod => !play.Ask(pod, "SET", $"big{key}", value).IsError);
        play.Step("a shrink fails", () =>
            Assert.Contains("The keys do not fit", play.Player.TryHooks(play.Render("shards=3"), "pre-upgrade")));
        play.AssertShape(4, 1);
        play.Helm("rolling update to more memory", 4, 1, "config.maxmemory=30mb");
        play.Helm("shrink to 3 × 2", 3, 1);
        Assert.All(play.Player.Pods.Keys, pod => Assert.Equal(0, InfoText.Number(play.Ask(pod, "INFO", "stats").Text, "evicted_keys")));
    });

    [Fact(Explicit = true)]
    public void A_durable_single_shard_is_updated_grown_and_shrunk() => Play.Run(static play =>
    {
        using var authority = new Certificates();
        play.Secure(authority);
        play.Player.Machines = [0, 1, 2, 3, 4];
        play.Helm("install 1 × 3", 1, 2, "singleShard=true", "durable=true");
        Assert.Equal(3, play.Player.Endpoints("sentinel").Count);
        play.Helm("rolling update", 1, 2, "image.tag=next");
        play.Helm("grow to 1 × 5", 1, 4);
        play.Step("the last pod becomes the primary", () =>
        {
            Assert.False(play.Ask(4, "CLUSTER", "FAILOVER").IsError);
            Patience.Until(() => play.Player.Pods[4].Get("metrics", "/health/primary")?.Text == "primary\n", "it has taken over");
        });
        play.Helm("shrink to 1 × 3", 1, 2);
        play.Helm("grow to 1 × 5 onto the old volumes", 1, 4);
    });

    [Fact(Explicit = true)]
    public void An_asynchronous_cluster_on_IPv6_is_updated_shrunk_and_made_durable() => Play.Run(static play =>
    {
        play.Helm("install 3 × 2", 3, 1);
        play.Helm("rolling update", 3, 1, "image.tag=next");
        play.Helm("shrink to 1 × 3", 1, 2);
        play.Helm("grow to 3 × 2 onto the old volumes", 3, 1);
        play.Helm("rolling update to durable shards", 3, 1, "durable=true");
    }, usesIpv6: true);

    [Fact(Explicit = true)]
    public void The_plain_manifests_apply_over_those_of_the_last_release() => Play.Run(static play =>
    {
        play.Admin = play.Client = new Credentials(null, "secret");
        // The old nodes announce names that clients in other namespaces cannot resolve, so the clients start after the update.
        play.Step("apply the old manifests, and then the new ones", () =>
        {
            List<object> old = WithLogin(File.ReadAllText(Chart.OldManifests));
            old.OfType<V1ConfigMap>().Single().Data["hexad.conf"] += "requirepass secret\nmasterauth secret\n";
            play.Player.Apply(old);
            Assert.Equal(1, play.Player.Pods.Keys.Count(pod => !play.Ask(pod, "SET", "old", "value").IsError));
            play.Player.Apply(WithLogin(File.ReadAllText(Chart.Manifests)));
        });
        play.AssertShape(3, 1);
        Assert.Equal(1, play.Player.Pods.Keys.Count(pod => play.Ask(pod, "GET", "old").Text == "value"));
        string edited = File.ReadAllText(Chart.Manifests).Replace("hexad:latest", "hexad:next", StringComparison.Ordinal);
        play.Step("apply them with another image", () => play.Player.Apply(WithLogin(edited)));
        Assert.Contains("hexad:next", play.Player.JobLog, StringComparison.Ordinal);
        play.AssertShape(3, 1);
    });

    private static List<object> WithLogin(string manifests)
    {
        List<object> objects = Chart.Parse(manifests);
        Player.Job(objects).Spec.Template.Spec.Containers[0].Env = [new V1EnvVar { Name = "REDISCLI_AUTH", Value = "secret" }];
        return objects;
    }

    private static void AwaitOutsider(Player player, int pod) =>
        Patience.Until(() => player.Pods[pod].Get("metrics", "/health/member")?.Text == "not in a cluster\n", $"pod {pod} is an outsider");

    /// <summary>As Prometheus reads them, by the ServiceMonitor.</summary>
    private static void AssertMetrics(Play play)
    {
        ServiceMonitor.MonitorEndpoint endpoint = play.Player.Objects.OfType<ServiceMonitor>().Single().Spec.Endpoints.Single();
        string login = string.Join(':', new[] { endpoint.BasicAuth!.Username, endpoint.BasicAuth.Password }
            .Select(key => Launch.Secret(play.Player.Objects, key.Name)[key.Key]));
        string authorization = "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes(login));
        string? metrics = null;
        Patience.Until(() => (metrics = play.Player.Pods[0].Get(endpoint.Port, endpoint.Path, authorization)?.Text) is not null, "metrics");
        Assert.Contains("\nhexad_durability_on 1\n", metrics, StringComparison.Ordinal);
    }
}
