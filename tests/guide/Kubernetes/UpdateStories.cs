using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Processes;
using k8s;
using Xunit;

namespace Hexad.Guide.Kubernetes;

/// <summary>What every user does with the chart. scripts/test-kubernetes runs this with each version, and a DNS cache of 30 s.</summary>
public sealed class UpdateStories
{
    [Fact(Explicit = true)]
    public void A_failed_install_is_corrected_and_the_cluster_grows_and_shrinks() => Story.Run("grow", static story =>
    {
        story.AssertRefused("hexad-check", "Did you mean 'maxmemory-policy'", "config.maxmemroy-policy=noeviction");
        story.Upgrade("install 3 × 2 after a misspelt option", 3, 1, "durable=true");
        story.AssertZones();
        Pod first = story.Pods[0];
        story.Upgrade("grow to 4 × 2", 4, 1);
        story.Upgrade("shrink to 2 × 2", 2, 1);
        story.Upgrade("grow to 3 × 2 onto the old volumes", 3, 1);
        story.Step("an update whose first pod fits on no machine is rolled back", () =>
        {
            Assert.Equal(0, story.Submit("resources.requests.cpu=100").Code);
            story.Tenant.Await(() => story.Tenant.Site.Core.ListNamespacedPod(story.Tenant.Name, fieldSelector: "spec.nodeName=").Items.Any(
                static pod => pod.Metadata.Name == "hexad-5"), "the last pod is Pending");
            story.Complete(story.Tenant.Helm("rollback", "hexad"));
        });
        story.AssertShape(3, 1);
        Assert.Same(first, story.Pods[0]);
    });

    [Fact(Explicit = true)]
    public void An_update_waits_for_a_pending_pod() => Story.Run("pending", static story =>
    {
        using var authority = new Certificates();
        story.Secure(authority);
        story.Upgrade("install 3 × 2 with TLS and users", 3, 1, "durable=true");
        Assert.Equal($"{Launch.MachineBytes / 4 * 3}", story.Option(0, "maxmemory"));
        Assert.DoesNotContain("admin", File.ReadAllText($"/proc/{story.Pods[0].ProcessId}/cmdline"), StringComparison.Ordinal);

        // The update begins with the last pod, which would be the last member of its shard.
        string shard = story.Ask(5, "CLUSTER", "MYSHARDID").Text;
        int partner = Enumerable.Range(0, 5).Single(pod => story.Ask(pod, "CLUSTER", "MYSHARDID").Text == shard);
        story.Step("update with one pod Pending", () =>
        {
            story.Tenant.MakePending(partner);
            Dictionary<int, Pod> running = story.Pods;
            Task<Outcome> helm = Task.Run(() => story.Submit("resources.limits.memory=1Gi"));
            story.Tenant.Await(() => helm.IsCompleted
                || story.Tenant.LogOf("hexad-shrink").Contains("an update could stop", StringComparison.Ordinal), "the hook waits");
            Assert.False(helm.IsCompleted);
            Assert.DoesNotContain(running.Values, static pod => pod.IsDeleted);
            story.Tenant.EndPending(partner);
            story.Complete(helm.Result);
        });
        story.AssertShape(3, 1);
        story.AssertZones();
        Assert.All(story.Pods.Keys, pod => Assert.Equal($"{768 << 20}", story.Option(pod, "maxmemory")));
    });

    [Fact(Explicit = true)]
    public void An_update_is_rolled_back() => Story.Run("rollback", static story =>
    {
        story.Upgrade("install 3 × 2", 3, 1, "durable=true");
        story.Step("update", () => story.Complete(story.Submit("config.timeout=900")));
        Assert.All(story.Pods.Keys, pod => Assert.Equal("900", story.Option(pod, "timeout")));
        story.Step("roll back", () => story.Complete(story.Tenant.Helm("rollback", "hexad", "--wait", "--wait-for-jobs", "--timeout=15m")));
        Assert.All(story.Pods.Keys, pod => Assert.Equal("0", story.Option(pod, "timeout")));
        story.AssertShape(3, 1);
    });
}
