using System;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Processes;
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
            Assert.Contains("is to leave, but does not respond", player.TryApply(play.Render("shards=3", "patienceSeconds=10")));
            player.Start(7);
            player.AwaitReady(7);
        });
        play.Helm("shrink to 3 × 2", 3, 1);
        play.Step("a pod loses its volume", () =>
        {
            player.Stop(0);
            Directory.Delete(player.Volume(0), recursive: true);
            player.Start(0);
            Patience.Until(() => player.Pods[0].Get("metrics", "/health/member")?.Text == "not in a cluster\n", "it is an outsider");
        });
        play.Helm("an upgrade without changes takes it in", 3, 1);
        play.Step("all pods stop, and start with new addresses", () =>
        {
            player.Stop([.. player.Pods.Keys]);
            player.Apply(play.Render().FindAll(static rendered => rendered is not k8s.Models.V1Job { Metadata.Name: "hexad-shrink" }));
        });
        play.AssertShape(3, 1);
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
        // The old nodes announce names that clients in other namespaces cannot resolve, so the clients start after the update.
        play.Step("apply the old manifests, and then the new ones", () =>
        {
            play.Player.Apply(Chart.Parse(File.ReadAllText(Chart.OldManifests)));
            Assert.Equal(1, play.Player.Pods.Keys.Count(pod => !play.Ask(pod, "SET", "old", "value").IsError));
            play.Player.Apply(Chart.Parse(File.ReadAllText(Chart.Manifests)));
        });
        play.AssertShape(3, 1);
        Assert.Equal(1, play.Player.Pods.Keys.Count(pod => play.Ask(pod, "GET", "old").Text == "value"));
        string edited = File.ReadAllText(Chart.Manifests).Replace("hexad:latest", "hexad:next", StringComparison.Ordinal);
        play.Step("apply them with another image", () => play.Player.Apply(Chart.Parse(edited)));
    });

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
