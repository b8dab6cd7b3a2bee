using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Processes;
using k8s;
using k8s.Models;
using Xunit;

namespace Hexad.Guide.Kubernetes;

/// <summary>Other shapes, and upgrades that go wrong. scripts/test-kubernetes runs this with a DNS cache of one second.</summary>
public sealed class ShapeStories
{
    private const string Library = "#!lua name=shop\nredis.register_function('one', function() return 1 end)";

    // The API server only has to know the kind: no operator reads it.
    private const string MonitorKind = """
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: servicemonitors.monitoring.coreos.com}
        spec:
          group: monitoring.coreos.com
          scope: Namespaced
          names: {plural: servicemonitors, kind: ServiceMonitor}
          versions:
            - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
        """;

    [Fact(Explicit = true)]
    public void A_durable_cluster_changes_its_shape() => Story.Run("shapes", static story =>
    {
        // No pod of the first revision ever starts.
        Assert.Equal(0, story.Submit("resources.requests.cpu=100").Code);
        Assert.Equal(0, story.Submit("durable=true").Code);
        story.Tenant.Kubectl("delete pod --selector=app=hexad");
        story.Upgrade("install 3 × 2 after a request that no machine meets", 3, 1, "durable=true");
        Assert.Equal(3, story.Pods.Keys.Count(pod => !story.Ask(pod, "FUNCTION", "LOAD", Library).IsError));
        story.Upgrade("grow to 4 × 2 during a rolling update", 4, 1, "config.maxmemory=500mb");
        Assert.All(story.Pods.Keys, pod => Assert.Single(story.Ask(pod, "FUNCTION", "LIST").Elements));
        Assert.Equal($"{500 << 20}", story.Option(0, "maxmemory"));
        story.Upgrade("regroup as 3 × 3", 3, 2);
        story.Upgrade("shrink to 2 × 3", 2, 2);
        story.Upgrade("regroup as 3 × 2", 3, 1);
        story.Tenant.Kubectl("cordon shapes-0 shapes-2 shapes-4");
        story.Upgrade("rolling update onto three machines", 3, 1, "image.tag=next");
        story.AssertZones();
        story.Upgrade("shrink to 1 × 3", 1, 2);
    });

    [Fact(Explicit = true)]
    public void A_managed_cluster_replaces_a_lost_pod() => Story.Run("managed", static story =>
    {
        using var authority = new Certificates();
        story.Secure(authority);
        story.Upgrade("install 3 × 2 and a spare", 3, 1, "durable=true", "manager.enabled=true", "manager.delay=10s");
        story.Upgrade("shrink to 2 × 2 with a rolling update", 2, 1, "config.maxmemory=500mb");
        string? Field(int pod, string name) => InfoText.Field(story.Ask(pod, "INFO", "durability").Text, $"durability_{name}");
        int spare = story.Pods.Keys.Single(pod => Field(pod, "slots") is null or "");
        story.Step("the pod of the active manager is lost", () =>
        {
            story.Tenant.MakePending(story.Pods.Keys.Single(pod => Field(pod, "state") == "primary" && Field(pod, "slots") is ['0', ..]));
            story.Tenant.Await(() => Field(spare, "state") == "in-sync", "the spare has its copy");
        });
    });

    [Fact(Explicit = true)]
    public void A_durable_cluster_loses_pods_and_volumes() => Story.Run("losses", static story =>
    {
        Tenant tenant = story.Tenant;
        story.Upgrade("install 4 × 2", 4, 1, "durable=true", "patienceSeconds=60");
        story.Step("a shrink fails while a pod that goes is Pending", () =>
        {
            tenant.MakePending(7);
            story.AssertRefused("hexad-shrink", "is to leave, but does not respond", "shards=3");
            tenant.EndPending(7);
        });
        story.Upgrade("shrink to 3 × 2", 3, 1);
        story.Step("a pod loses its volume", () =>
        {
            tenant.Kubectl("delete pvc/data-hexad-0 pod/hexad-0 --wait=false");
            story.AwaitOutsider(0);
        });
        story.Upgrade("an upgrade without changes takes it in", 3, 1);
        story.Step("one pod restarts, and doctor finds nothing about the order of the job", () =>
        {
            tenant.Kubectl("delete pod hexad-1");
            tenant.Await(() => story.Pods.GetValueOrDefault(1)?.Get("metrics", "/health/member")?.Text == "member\n", "it is a member");
            Assert.NotEqual(story.Option(2, "cluster-scale-order"), story.Option(1, "cluster-scale-order"));
            Outcome doctor = Shell.Run(SourceTree.Hexad, ["trib", "doctor", $"{story.Pods[0].Address}:6379"]);
            Assert.DoesNotContain("cluster-scale-order", doctor.ToString(), StringComparison.Ordinal);
        });
        story.Step("all pods stop, a shrink fails, and they start with new addresses", () =>
        {
            tenant.Kubectl("scale statefulset hexad --replicas=0");
            tenant.Kubectl("wait --for=delete pod --selector=app=hexad --timeout=5m");
            story.AssertRefused("hexad-shrink", "Could not connect", "shards=2");
            tenant.Kubectl("scale statefulset hexad --replicas=6");
            tenant.Await(() => story.Pods.Count == 6, "all pods are placed");
        });
        story.AwaitAgreement();
        story.AssertShape(3, 1);
    });

    [Fact(Explicit = true)]
    public void Upgrades_overlap_fail_and_are_rolled_back() => Story.Run("overlap", static story =>
    {
        story.Upgrade("install 3 × 2", 3, 1, "durable=true");
        story.Step("upgrades with which the nodes could not start fail", () =>
        {
            story.AssertRefused("hexad-check", "Did you mean 'maxmemory-policy'", "config.maxmemroy-policy=x");
            story.AssertRefused("hexad-shrink", "does not have cluster-single-shard=yes", "singleShard=true", "shards=1", "replicas=5");
        });
        story.Step("an upgrade fails after its hook has removed a shard, and is rolled back", () =>
        {
            Assert.Contains("Forbidden", story.Submit("shards=2", "storage.size=20Gi").Error, StringComparison.Ordinal);
            story.AwaitOutsider(5);
            Assert.Equal(0, story.Tenant.Helm("rollback", "hexad", "1", "--wait").Code);
        });
        story.AssertShape(3, 1);
        story.Step("a rolling update begins", () =>
        {
            Assert.Equal(0, story.Submit("image.tag=next").Code);
            story.Tenant.Await(() => story.Pods.Values.Any(static pod => pod.Definition.Spec.Containers[0].Image == "hexad:next"),
                "a pod has the next image");
        });
        story.Upgrade("a shrink overtakes it", 2, 1, "image.tag=next");
    });

    [Fact(Explicit = true)]
    public void A_shrink_evicts_no_keys() => Story.Run("full", static story =>
    {
        story.Upgrade("install 4 × 2", 4, 1, "durable=true", "config.maxmemory=20mb", "config.maxmemory-policy=allkeys-lru");
        string value = new('v', 40_000);
        int[] primaries = [.. story.Pods.Keys.Where(pod => story.Ask(pod, "ROLE").Elements[0].Text == "master")];
        for (int key = 0; key < 1500; key++) Assert.Contains(primaries, pod => !story.Ask(pod, "SET", $"big{key}", value).IsError);
        story.Step("a shrink fails", () => story.AssertRefused("hexad-shrink", "The keys do not fit", "shards=3"));
        story.AssertShape(4, 1);
        story.Upgrade("rolling update to more memory", 4, 1, "config.maxmemory=30mb");
        story.Upgrade("shrink to 3 × 2", 3, 1);
        Assert.All(story.Pods.Keys, pod => Assert.Equal(0, InfoText.Number(story.Ask(pod, "INFO", "stats").Text, "evicted_keys")));
    });

    [Fact(Explicit = true)]
    public void A_durable_single_shard_is_updated_grown_and_shrunk() => Story.Run("single", static story =>
    {
        using var authority = new Certificates();
        story.Secure(authority);
        story.Tenant.Kubectl("create -f -", MonitorKind);
        story.Tenant.Kubectl("wait --for=condition=Established crd/servicemonitors.monitoring.coreos.com");
        story.Upgrade("install 1 × 3", 1, 2, "singleShard=true", "durable=true", "serviceMonitor.enabled=true");
        story.AssertZones();
        AssertMetrics(story);
        var options = new ConnectOptions { Tls = story.Admin.Tls };
        using (Connection sentinel = Connection.Open(new Endpoint("hexad-client.single.svc", 26379), options))
        {
            Assert.Null(story.Admin.Authenticate(sentinel));
            Assert.Single(sentinel.Call("SENTINEL", "MASTERS").Elements);
        }

        story.Upgrade("rolling update", 1, 2, "image.tag=next");
        story.Step("a pod loses its volume, and joins again by itself", () =>
        {
            Pod lost = story.Pods[0];
            story.Tenant.Kubectl("delete pvc/data-hexad-0 pod/hexad-0 --wait=false");
            story.Tenant.Await(() => story.Pods.GetValueOrDefault(0) is { } pod && pod != lost
                && pod.Get("metrics", "/health/member")?.Text == "member\n", "it is a member");
        });
        story.Upgrade("an upgrade without changes removes its old id", 1, 2);
        story.Upgrade("grow to 1 × 5", 1, 4);
        story.Step("the last pod becomes the primary", () =>
        {
            Assert.False(story.Ask(4, "CLUSTER", "FAILOVER").IsError);
            story.Tenant.Await(() => story.Pods[4].Get("metrics", "/health/primary")?.Text == "primary\n", "it has taken over");
        });
        story.Upgrade("shrink to 1 × 3", 1, 2);
        story.Upgrade("grow to 1 × 5 onto the old volumes", 1, 4);
    });

    [Fact(Explicit = true)]
    public void A_single_shard_is_converted_and_grows_behind_the_same_Services() => Story.Run("converted", static story =>
    {
        Reply Call(string service, params string[] command)
        {
            using var connection = Connection.Open(new Endpoint($"hexad-{service}.converted.svc", 6379));
            Assert.Equal("OK", connection.Call("SELECT", "9").Text);
            return connection.Call(command);
        }

        story.Upgrade("install 1 × 3", 1, 2, "singleShard=true", "durable=true");
        Assert.Equal("OK", Call("server", "MSET", "a", "1", "b", "2").Text);
        string[] converted = ["singleShard=false", "formerSingleShard=true"];
        story.AssertRefused("hexad-shrink", "Send CLUSTER SINGLE-SHARD CONVERT", converted);
        Assert.Equal("OK", Call("client", "CLUSTER", "SINGLE-SHARD", "CONVERT").Text);
        story.Upgrade("convert", 1, 2, converted);
        story.Upgrade("grow to 2 × 2", 2, 1);
        Assert.All(["client", "server"], service => Assert.Equal(2, Call(service, "EXISTS", "a", "b").Integer));
    });

    /// <summary>As Prometheus reads them, by the ServiceMonitor.</summary>
    private static void AssertMetrics(Story story)
    {
        ServiceMonitor.MonitorEndpoint endpoint =
            Chart.Parse(story.Tenant.Helm("get", "manifest", "hexad").Output).OfType<ServiceMonitor>().Single().Spec.Endpoints.Single();
        string[] secrets = [.. new[] { endpoint.BasicAuth!.Username, endpoint.BasicAuth.Password, endpoint.TlsConfig!.Ca.Secret }
            .Select(key => story.Tenant.Site.Core.ReadNamespacedSecret(key.Name, story.Tenant.Name).Data[key.Key])
            .Select(static bytes => Encoding.UTF8.GetString(bytes))];
        string login = $"{secrets[0]}:{secrets[1]}";
        string authorization = "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes(login));
        string? metrics = null;
        story.Tenant.Await(
            () => (metrics = story.Pods[0].Get(endpoint.Port, endpoint.Path, authorization, secrets[2])?.Text) is not null, "metrics");
        Assert.Contains("\nhexad_durability_on 1\n", metrics, StringComparison.Ordinal);
    }
}
