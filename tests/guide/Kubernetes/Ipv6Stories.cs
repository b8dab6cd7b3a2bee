using k8s;
using Xunit;

namespace Hexad.Guide.Kubernetes;

/// <summary>scripts/test-kubernetes runs this in a Kubernetes cluster that has only IPv6.</summary>
public sealed class Ipv6Stories
{
    [Fact(Explicit = true)]
    public void An_asynchronous_cluster_is_updated_shrunk_and_made_durable() => Story.Run("ipv6", static story =>
    {
        story.Upgrade("install 3 × 2", 3, 1);
        story.AssertZones();
        story.Upgrade("rolling update", 3, 1, "image.tag=next");
        story.Upgrade("shrink to 1 × 3", 1, 2);
        story.Upgrade("grow to 3 × 2 onto the old volumes", 3, 1);
        story.Upgrade("rolling update to durable shards, without the right to look up zones", 3, 1, "durable=true", "zoneLookup=false");
        Assert.Empty(story.Tenant.Site.Plane.Client.RbacAuthorizationV1.ListNamespacedRole("ipv6").Items);
        Assert.Equal("", story.Option(0, "availability-zone"));
    });
}
