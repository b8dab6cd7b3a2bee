using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Processes;
using k8s.Models;
using Xunit;

namespace Hexad.Guide.Kubernetes;

/// <summary>What the real helm makes of the chart durable-hexad.</summary>
public sealed class DurableChartTests
{
    private static readonly string[] Everything =
    [
        "pods=5", "secret=s", "users.shop=application", "memory=512Mi", "cpu.limit=2", "storage.className=fast", "tls.required=true",
        "tls.plainPort=true", "tls.secret=t", "tls.privateAuthority=true", "tls.hostNames={redis.example}", "backup.address=s3://b/p",
        "backup.endpoint=https://s3.example", "backup.region=r", "backup.existing=restore", "standby=true", "service.type=LoadBalancer",
        "service.annotations.a=b", "service.loadBalancerSourceRanges={10.0.0.0/8}", "serviceMonitor.enabled=true", "podLabels.team=x",
        "serviceMonitor.labels.release=p", "image.pullSecrets={r}", "podAnnotations.a=b", "nodeSelector.disk=ssd", "priorityClassName=high",
        "tolerations[0].operator=Exists", "topologySpreadConstraints[0].topologyKey=rack", "backup.restoreFrom=s3://b/p/1",
        "backup.restoreUntil=15m",
    ];

    [Fact]
    public void The_chart_passes_the_lint_and_has_the_version_of_the_program()
    {
        Outcome outcome = Chart.Helm(["lint", "--strict", Chart.DurableFolder, .. Everything.Select(static value => $"--set={value}")]);
        Assert.True(outcome.Code == 0, outcome.ToString());
        string version = typeof(ChartTests).Assembly.GetName().Version!.ToString(3);
        Assert.Contains($"\nversion: {version}\nappVersion: \"{version}\"\n", File.ReadAllText($"{Chart.DurableFolder}/Chart.yaml"));
    }

    [Fact]
    public void The_program_knows_all_arguments_and_the_hooks_have_the_settings_of_the_pods()
    {
        List<object> objects = Chart.Parse(Template(Everything).Output);
        IList<string> ofPod = PodOf(objects).Containers[0].Args;
        Assert.Contains("--container-memory=512mb", ofPod);
        Assert.Contains("--user=monitor=monitoring", ofPod);
        ServiceMonitor.MonitorEndpoint scrape = Assert.Single(objects.OfType<ServiceMonitor>()).Spec.Endpoints[0];
        Assert.Equal(("https", "s", "ca.crt"), (scrape.Scheme, scrape.TlsConfig?.Ca.Secret.Name, scrape.TlsConfig?.Ca.Secret.Key));
        IEnumerable<IList<string>> ofHooks = objects.OfType<V1Job>().Select(static job => job.Spec.Template.Spec.Containers[0].Args);
        foreach (IList<string> arguments in ofHooks.Append(ofPod))
        {
            string help = Shell.Run(SourceTree.Hexad, ["help", arguments[0]]).Output;
            Assert.All(arguments.Skip(1), argument => Assert.Matches($@"\s{argument.Split('=')[0]}\s", help));
            Assert.All(arguments.Skip(1).Except(ofPod),
                static argument => Assert.Matches("^--((former-)?peers|wait|before-update)", argument));
        }
    }

    [Fact]
    public void Only_the_hooks_get_the_options_that_accept_a_loss()
    {
        List<object> objects = Chart.Parse(Template("hookFlags={--accept-gap,--yes}", "backup.repeatChoice=2").Output);
        Assert.Contains("--repeat-choice=2", PodOf(objects).Containers[0].Args);
        Assert.DoesNotContain("--yes", PodOf(objects).Containers[0].Args);
        V1Container[] hooks = [.. objects.OfType<V1Job>().Select(static job => job.Spec.Template.Spec.Containers[0])];
        Assert.Equal(2, hooks.Count(static hook => hook.Args.Contains("--accept-gap") && hook.Args.Contains("--yes")));
        Assert.All(hooks, static hook => Assert.Contains(hook.Env, static variable => variable.Name == "HEXAD_HELM_RELEASE"));
    }

    [Fact]
    public void An_open_service_may_be_plain_by_choice_and_the_hooks_have_the_annotations_of_the_pods()
    {
        List<object> objects = Chart.Parse(Template("service.type=NodePort", "tls.required=false", "podAnnotations.mesh=on").Output);
        Assert.Equal(["redis", "tls"], objects.OfType<V1Service>().First().Spec.Ports.Select(static port => port.Name));
        Assert.Equal(["on", "on"], objects.OfType<V1Job>().Select(static job => job.Spec.Template.Metadata.Annotations["mesh"]));
    }

    [Fact]
    public void It_fits_a_strict_mesh_a_quota_of_CPUs_and_OpenShift()
    {
        List<object> objects = Chart.Parse(Template("cpu.limit=2",
            "podSecurityContext.runAsUser=null", "podSecurityContext.runAsGroup=null", "podSecurityContext.fsGroup=null").Output);
        V1PodSpec[] pods = [PodOf(objects), .. objects.OfType<V1Job>().Select(static job => job.Spec.Template.Spec)];
        Assert.All(pods.SelectMany(static pod => pod.Containers.Concat(pod.InitContainers ?? [])),
            static container => Assert.Equal("2", $"{container.Resources.Limits["cpu"]}"));
        Assert.All(pods, static pod => Assert.True(pod.SecurityContext is { RunAsNonRoot: true, RunAsUser: null, FsGroup: null }));
        V1Service headless = objects.OfType<V1Service>().Single(static it => it.Spec.ClusterIP == "None");
        Assert.Empty(((int[])[6379, 6380, 16379, 16380]).Except(headless.Spec.Ports.Select(static it => it.Port)));
    }

    [Fact]
    public void Rendering_repeats_itself_and_growing_restarts_no_pod()
    {
        Assert.Equal(Template(Everything).Output, Template(Everything).Output);
        List<object> one = Chart.Parse(Template("pods=1").Output), three = Chart.Parse(Template().Output);
        Assert.Equivalent(PodOf(one), PodOf(three), strict: true);
        Assert.Empty(one.OfType<V1PodDisruptionBudget>());
        Assert.Single(three.OfType<V1PodDisruptionBudget>());
    }

    [Theory]
    [InlineData("replicas=3", "replicas")]
    [InlineData("pods=0", "pods")]
    [InlineData("memory=1G", "memory")]
    [InlineData("memory=256Mi", "at least 320Mi")]
    [InlineData("users.shop=admin", "application")]
    [InlineData("backup.address=/backups", "address")]
    [InlineData("backup.address=s3://b/p,cache=true", "cannot have a backup")]
    [InlineData("standby=true,cache=true", "cannot be a standby")]
    [InlineData("backup.existing=restore", "needs backup.address")]
    [InlineData("users.default=application", "built in")]
    [InlineData("tls.plainPort=true", "needs tls.required")]
    [InlineData("service.type=LoadBalancer", "Set tls.required")]
    [InlineData("service.type=NodePort", "Set tls.required")]
    public void Wrong_values_are_named(string value, string text)
    {
        Outcome outcome = Template(value);
        Assert.NotEqual(0, outcome.Code);
        Assert.Contains(text, outcome.Error);
    }

    private static V1PodSpec PodOf(List<object> objects) => objects.OfType<V1StatefulSet>().Single().Spec.Template.Spec;

    private static Outcome Template(params string[] values) =>
        Chart.Helm(["template", "hexad", Chart.DurableFolder, .. values.Select(static value => $"--set={value}")]);
}
