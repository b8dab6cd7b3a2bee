using System;
using System.IO;
using System.Net.NetworkInformation;
using Hexad.Client;
using k8s;
using Xunit;

namespace Hexad.Guide.Kubernetes;

/// <summary>
/// The Kubernetes cluster that all stories of this process share. scripts/test-kubernetes makes the process the first one of new
/// namespaces, so nothing in the cluster has a route out, and all of it ends with the process.
/// </summary>
internal sealed class Site
{
    private const string Variable = "HEXAD_KUBERNETES";

    private static readonly Lazy<Site> Started = new(static () => new Site());

    private Site()
    {
        Assert.True(Environment.ProcessId == 1 && NetworkInterface.GetAllNetworkInterfaces().Length == 1, "A site needs new namespaces");
        string[] settings = Environment.GetEnvironmentVariable(Variable)!.Split(',');
        (Version, DnsCacheSeconds, Folder) = (settings[0], CNumber.Int32(settings[2]), Directory.CreateDirectory(settings[3]).FullName);
        Network = new PodNetwork(usesIpv6: settings[1] == "ipv6", reusesAddresses: settings[1] == "reused");
        Plane = new ControlPlane(Version, Network, DnsCacheSeconds, Folder);
        Kubelet = new Kubelet(Plane.Client, Network, Folder);
    }

    public static Site Shared
    {
        get
        {
            Assert.SkipWhen(Environment.GetEnvironmentVariable(Variable) is null, "This needs a control plane: make test-kubernetes");
            return Started.Value;
        }
    }

    public string Version { get; }

    public int DnsCacheSeconds { get; }

    /// <summary>Where the logs are.</summary>
    public string Folder { get; }

    public PodNetwork Network { get; }

    public ControlPlane Plane { get; }

    public Kubelet Kubelet { get; }

    public ICoreV1Operations Core => Plane.Client.CoreV1;
}
