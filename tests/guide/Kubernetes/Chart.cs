using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Processes;
using k8s;
using k8s.Models;
using Xunit;

namespace Hexad.Guide.Kubernetes;

/// <summary>The Helm chart, as the real helm renders it. Without a configuration, it knows no cluster and no repository.</summary>
internal static class Chart
{
    /// <summary>The values of an open, asynchronous cluster. Later ones replace them.</summary>
    public const string Choices = "durable=false,auth.secret=";

    public static string Program { get; } = SourceTree.PathTo(".servers/helm/bin/helm");

    public static string Folder { get; } = SourceTree.PathTo("packaging/kubernetes/chart");

    public static string DurableFolder { get; } = SourceTree.PathTo("packaging/kubernetes/durable-hexad");

    public static string Manifests { get; } = SourceTree.PathTo("packaging/kubernetes/hexad.yaml");

    /// <summary>Takes the chart durable-hexad of the last release from the history, and returns its folder.</summary>
    public static string DurableOfLastRelease()
    {
        string folder = Directory.CreateDirectory($"/run/chart-{Guid.NewGuid():N}").FullName;
        Outcome outcome = Shell.Run("sh", ["-ec", """git -C "$0" archive "$1:packaging/kubernetes/durable-hexad" | tar -xC "$2" """,
            SourceTree.PathTo("."), EarlierReleases.CommitOf(EarlierReleases.Last), folder]);
        Assert.True(outcome.Code == 0, outcome.ToString());
        return folder;
    }

    public static void Require() => Assert.SkipUnless(File.Exists(Program), "There is no helm in .servers (scripts/prepare test)");

    public static Outcome Helm(params string[] arguments)
    {
        Require();
        return Shell.Run("env", ["-i", "HOME=/nonexistent", "KUBECONFIG=/dev/null", Program, .. arguments]);
    }

    /// <summary>Runs <c>helm template</c>, with values as <c>--set</c> takes them.</summary>
    public static Outcome Template(params string[] values) =>
        Helm(["template", "hexad", Folder, "--set", Choices, .. values.SelectMany(static value => (string[])["--set", value])]);

    public static List<object> Render(params string[] values)
    {
        Outcome outcome = Template(values);
        Assert.True(outcome.Code == 0, outcome.ToString());
        return Parse(outcome.Output);
    }

    /// <summary>A misspelt field is an error here; Kubernetes may ignore it.</summary>
    public static List<object> Parse(string yaml) => KubernetesYaml.LoadAllFromString(yaml,
        new Dictionary<string, Type> { ["monitoring.coreos.com/v1/ServiceMonitor"] = typeof(ServiceMonitor) }, strict: true);

    /// <summary>The hooks of an event, in their order; for an empty text, the job that is no hook.</summary>
    public static V1Job[] Jobs(List<object> objects, string when) => [.. objects.OfType<V1Job>()
        .Where(job => (job.GetAnnotation("helm.sh/hook") ?? "").Split(',').Contains(when))
        .OrderBy(static job => CNumber.Int32(job.GetAnnotation("helm.sh/hook-weight") ?? "0"))];

    public static V1Job Job(List<object> objects) => Assert.Single(Jobs(objects, ""));
}

/// <summary>The fields of the Prometheus Operator's resource that the chart uses.</summary>
public sealed class ServiceMonitor
{
    public string ApiVersion { get; set; } = "";

    public string Kind { get; set; } = "";

    public V1ObjectMeta Metadata { get; set; } = new();

    public MonitorSpec Spec { get; set; } = new();

    public sealed class MonitorSpec
    {
        public V1LabelSelector Selector { get; set; } = new();

        public IList<MonitorEndpoint> Endpoints { get; set; } = [];
    }

    public sealed class MonitorEndpoint
    {
        public string Port { get; set; } = "";

        public string Path { get; set; } = "";

        public string Interval { get; set; } = "";

        public string? Scheme { get; set; }

        public Trust? TlsConfig { get; set; }

        public Login? BasicAuth { get; set; }
    }

    public sealed class Trust
    {
        public string? ServerName { get; set; }

        public Authority Ca { get; set; } = new();
    }

    public sealed class Authority
    {
        public V1SecretKeySelector Secret { get; set; } = new();
    }

    public sealed class Login
    {
        public V1SecretKeySelector Username { get; set; } = new();

        public V1SecretKeySelector Password { get; set; } = new();
    }
}
