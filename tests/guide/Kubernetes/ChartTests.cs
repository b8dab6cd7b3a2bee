using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Processes;
using k8s;
using k8s.Models;
using Xunit;

namespace Hexad.Guide.Kubernetes;

/// <summary>What the real helm makes of the chart.</summary>
public sealed partial class ChartTests
{
    private const string WriteVariable = "HEXAD_WRITE_MANIFESTS";

    private const string Header = """
        # A cluster of three durable shards with one replica each. It needs the Secret hexad-auth: see docs/by-hand/kubernetes.md.
        # Rendered by: helm template hexad packaging/kubernetes/chart --set plainManifests=true,durable=true,auth.secret=hexad-auth
        #
        # Before you apply it over a running cluster: if that has more than six pods, raise replicas of the StatefulSet, and add the pods to
        # the job's arguments. Otherwise they stop, and take their slots with them. If it has no password, render a file without one.

        """;

    private static readonly string[] Everything =
    [
        "singleShard=true", "shards=1", "replicas=2", "durable=true", "auth.secret=a", "auth.users.shop=~shop:$* (+get ~a)", "tls.secret=t",
        "serviceMonitor.enabled=true", "serviceMonitor.labels.release=p", "image.pullSecrets={r}", "storage.className=fast",
        "podLabels.team=x", "podAnnotations.a=b", "nodeSelector.disk=ssd", "tolerations[0].operator=Exists", "priorityClassName=high",
        "affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms[0].matchFields[0].key=metadata.name",
        "clusterDomain=cluster.local", "config.save={900 1,60 100}", "config.lazyfree-lazy-expire=true",
        "allowEviction=true", "acceptGap=true", "auth.users.monitor=+ping", "resources.limits.memory=0.25Gi", "resources.limits.cpu=1",
        "image.repository=registry.example:5000/hexad", "topologySpreadConstraints[0].topologyKey=rack", "dnsCacheSeconds=5",
        @"keyGroups={known,shop=a:\,b:}", "changes.enabled=true", "changes.maxSize=5gb", "backup.enabled=true", "backup.maxAge=30d",
        "backup.upload.address=s3://backups/shop", "backup.upload.secret=bucket",
        "backup.className=slow", "backup.resources.limits.memory=2Gi",
    ];

    [Fact]
    public void The_chart_passes_the_lint_and_has_the_version_of_the_program()
    {
        Outcome outcome = Chart.Helm(["lint", "--strict", Chart.Folder, .. Everything.Select(static value => $"--set={value}")]);
        Assert.True(outcome.Code == 0, outcome.ToString());
        string version = typeof(ChartTests).Assembly.GetName().Version!.ToString(3);
        Assert.Contains($"\nversion: {version}\nappVersion: \"{version}\"\n", File.ReadAllText(Path.Combine(Chart.Folder, "Chart.yaml")));
    }

    [Fact]
    public void All_values_arrive_in_fields_that_Kubernetes_knows()
    {
        List<object> objects = Chart.Render(Everything);
        V1StatefulSetSpec set = objects.OfType<V1StatefulSet>().Single().Spec;
        Assert.Equal("fast", set.VolumeClaimTemplates[0].Spec.StorageClassName);
        Assert.NotNull(set.Template.Spec.Affinity.NodeAffinity);
        Assert.Equal("rack", Assert.Single(set.Template.Spec.TopologySpreadConstraints).TopologyKey);
        Assert.Equal(7, set.Template.Spec.Containers[0].ReadinessProbe.InitialDelaySeconds);
        Assert.Contains("$(POD_NAME).hexad.$(POD_NAMESPACE).svc.cluster.local", set.Template.Spec.Containers[0].Args);
        Assert.Contains("~shop:$$*", set.Template.Spec.Containers[0].Args);
        Assert.EndsWith("\nlazyfree-lazy-expire yes\nsave 900 1\nsave 60 100\n", objects.OfType<V1ConfigMap>().Single().Data["hexad.conf"]);
        V1PodTemplateSpec[] jobs = [.. objects.OfType<V1Job>().Select(static job => job.Spec.Template)];
        Assert.All(jobs.Append(set.Template), static pod => Assert.Equal(("x", "b", "ssd", "Exists", "high", "r"),
            (pod.Metadata.Labels["team"], pod.Metadata.Annotations["a"], pod.Spec.NodeSelector["disk"],
                pod.Spec.Tolerations[0].OperatorProperty, pod.Spec.PriorityClassName, pod.Spec.ImagePullSecrets[0].Name)));
        Assert.Contains(jobs, static job =>
            string.Join(' ', job.Spec.Containers[0].Args).Contains("--key-group known --key-group shop=a:,b: ", StringComparison.Ordinal));
        Assert.All(jobs, job => Assert.NotEmpty(set.Selector.MatchLabels.Except(job.Metadata.Labels)));

        ServiceMonitor.MonitorSpec monitor = objects.OfType<ServiceMonitor>().Single().Spec;
        V1Service scraped = objects.OfType<V1Service>().Single(service =>
            monitor.Selector.MatchLabels.All(label => service.GetLabel(label.Key) == label.Value));
        Assert.Contains(scraped.Spec.Ports, port => port.Name == monitor.Endpoints[0].Port);
        Assert.Equal(("https", "t"), (monitor.Endpoints[0].Scheme, monitor.Endpoints[0].TlsConfig?.Ca.Secret.Name));
        Assert.StartsWith("hexad-client.", monitor.Endpoints[0].TlsConfig!.ServerName, StringComparison.Ordinal);
    }

    [Fact]
    public void The_job_switches_the_log_on_and_the_backup_has_a_volume_that_stays()
    {
        List<object> objects = Chart.Render(Everything);
        Assert.Contains("--changes --max-age 24h --max-size 5gb ", string.Join(' ', Arguments(Chart.Job(objects))));
        V1PersistentVolumeClaim claim = objects.OfType<V1PersistentVolumeClaim>().Single();
        Assert.Equal(("slow", "keep"), (claim.Spec.StorageClassName, claim.GetAnnotation("helm.sh/resource-policy")));
        V1PodTemplateSpec pod = objects.OfType<V1Deployment>().Single().Spec.Template;
        V1Volume kept = pod.Spec.Volumes.Single(static volume => volume.Name == "backup");
        Assert.Equal(("hexad-backup", claim.Name()), (pod.Metadata.Labels["app"], kept.PersistentVolumeClaim.ClaimName));
        V1Container backup = pod.Spec.Containers.Single();
        Assert.Matches("^trib backup --continuous --max-age 30d --snapshot-every 24h --upload s3://backups/shop "
            + "--key-file /etc/hexad-upload/backup.key --tls .* hexad-0.hexad:6379 /backup$", string.Join(' ', backup.Args));
        Assert.Contains(backup.Env, static variable => variable.Name == "REDISCLI_AUTH");
        Assert.Equal(pod.Spec.Volumes.Select(static volume => volume.Name), backup.VolumeMounts.Select(static mount => mount.Name));
        Assert.Empty(Chart.Render("changes=null", "backup=null").OfType<V1Deployment>());
    }

    [Fact]
    public void With_the_manager_each_pod_runs_one_and_the_jobs_leave_spares()
    {
        List<object> objects = Chart.Render("durable=true,manager.enabled=true,manager.spares=2,auth.secret=a,tls.secret=t");
        V1StatefulSetSpec set = objects.OfType<V1StatefulSet>().Single().Spec;
        V1Container manager = set.Template.Spec.Containers[1];
        Assert.Equal((8, "REDISCLI_AUTH", "tls"), (set.Replicas, manager.Env.Single().Name, manager.VolumeMounts.Single().Name));
        Assert.Matches("^trib manage --tls .* 127.0.0.1:6379 run$", string.Join(' ', manager.Args));
        Assert.All([Chart.Job(objects), Chart.Jobs(objects, "pre-upgrade")[^1]],
            static job => Assert.Matches("--spare-nodes 2 --delay 10m .* hexad-7.hexad:6379$", string.Join(' ', Arguments(job))));
        Assert.Single(Chart.Render("manager=null").OfType<V1StatefulSet>().Single().Spec.Template.Spec.Containers);
    }

    [Fact]
    public void The_choice_for_unknown_outcomes_reaches_only_new_pods()
    {
        List<object> objects = Chart.Render("oneServer.unknownOutcome=close");
        V1Container node = objects.OfType<V1StatefulSet>().Single().Spec.Template.Spec.Containers[0];
        Assert.Contains("--primary-port-unknown-outcome close", string.Join(' ', node.Args));
        Assert.DoesNotContain("unknown-outcome", objects.OfType<V1ConfigMap>().Single().Data["hexad.conf"]);
    }

    /// <summary>Without the value, as in an upgrade with --reuse-values, there is the Service all the same.</summary>
    [Theory]
    [InlineData("oneServer=null", 6379, 6380)]
    [InlineData("formerSingleShard=true,oneServer.enabled=false", 6380, null)]
    [InlineData("oneServer.enabled=false", 6379, null)]
    [InlineData("singleShard=true,shards=1,replicas=2", 6380, 6380)]
    [InlineData("singleShard=true,shards=1,replicas=2,oneServer.enabled=false", 6380, null)]
    public void Each_Service_leads_to_a_port_that_the_nodes_open(string values, int client, int? server)
    {
        List<object> objects = Chart.Render(values);
        V1Container node = objects.OfType<V1StatefulSet>().Single().Spec.Template.Spec.Containers[0];
        int? TargetOf(string name) => objects.OfType<V1Service>().SingleOrDefault(each => each.Name() == name) is { } service
            ? node.Ports.Single(port => port.Name == service.Spec.Ports[0].TargetPort.Value).ContainerPort : null;
        Assert.Equal((client, server), (TargetOf("hexad-client"), TargetOf("hexad-server")));

        Assert.Equal(client == 6380, objects.OfType<V1ConfigMap>().Single().Data["hexad.conf"].Contains("primary-port 6380\n"));
        Assert.Equal(client == 6379 && server == 6380, string.Join(' ', node.Args).Contains("--primary-port 6380"));
    }

    [Fact]
    public void A_standby_reads_the_password_of_its_user_from_a_file_and_its_job_names_the_source()
    {
        List<object> objects = Chart.Render("durable=true,changes.enabled=true,auth.secret=a,tls.secret=t",
            "standby.enabled=true,standby.source=east:6379");
        V1PodSpec pod = objects.OfType<V1StatefulSet>().Single().Spec.Template.Spec;
        V1SecretVolumeSource secret = pod.Volumes.Single(static volume => volume.Name == "standby").Secret;
        string folder = pod.Containers[0].VolumeMounts.Single(static mount => mount.Name == "standby").MountPath;
        Assert.Contains($"-user standby\nstandby-password-file {folder}/{secret.Items[0].Path}\nstandby-tls yes",
            objects.OfType<V1ConfigMap>().Single().Data["hexad.conf"]);
        Assert.Contains("--user standby on >$(PASSWORD_0) %R~* +xchanges +cluster|fence", string.Join(' ', pod.Containers[0].Args));
        V1SecretKeySelector password = pod.Containers[0].Env.Single(static each => each.Name == "PASSWORD_0").ValueFrom.SecretKeyRef;
        Assert.Equal((password.Name, password.Key), (secret.SecretName, secret.Items[0].Key));
        Assert.Contains("--standby-of east:6379", string.Join(' ', Chart.Job(objects).Spec.Template.Spec.Containers[0].Args));
    }

    [Fact]
    public void Only_the_Service_without_redirects_is_opened_to_the_outside()
    {
        string[] values =
            ["type=LoadBalancer", "nodePort=30379", "externalTrafficPolicy=Local", "loadBalancerSourceRanges={10.0.0.0/8}",
                "annotations.a=b"];
        V1Service open = Chart.Render(["auth.secret=a", .. values.Select(static value => "oneServer.service." + value)])
            .OfType<V1Service>().Single(static service => service.Spec.Type == "LoadBalancer");
        Assert.Equal(("hexad-server", 30379, "Local", "10.0.0.0/8", "b"), (open.Name(), open.Spec.Ports.Single().NodePort,
            open.Spec.ExternalTrafficPolicy, open.Spec.LoadBalancerSourceRanges[0], open.GetAnnotation("a")));
    }

    [Theory]
    [InlineData("oneServer.service.type=NodePort", "would open the data to everyone")]
    [InlineData("oneServer.service.nodePort=30379", "need oneServer.service.type")]
    [InlineData("standby.source=east:6379", "standby.source needs standby.enabled")]
    [InlineData("standby.enabled=true", "standby.enabled needs changes.enabled")]
    [InlineData("durable=true,standby.enabled=true,standby.source=east", "/standby/source")]
    [InlineData("shard=4", "'shard' not allowed")]
    [InlineData("shards=0", "/shards")]
    [InlineData("durable=maybe", "/durable")]
    [InlineData("keyGroups={bull:*}", "/keyGroups")]
    [InlineData("resources.limits.memory=1GB", "/resources/limits/memory")]
    [InlineData("config.save=a\nport 1", "/config/save")]
    [InlineData("manager.enabled=true", "manager.enabled needs durable")]
    [InlineData("changes.enabled=true", "changes.enabled needs durable")]
    [InlineData("durable=true,backup.enabled=true", "backup.enabled needs changes.enabled")]
    [InlineData("backup.maxAge=7", "/backup/maxAge")]
    [InlineData("shards=1", "three pods or more")]
    [InlineData("singleShard=true", "singleShard needs shards: 1")]
    [InlineData("auth.users.shop=+get", "auth.users needs auth.secret")]
    [InlineData("auth.secret=a,auth.users.default=off", "cannot change the user default")]
    [InlineData("podLabels.app=x", "cannot set the label app")]
    [InlineData("config.requirepass=x", "config cannot set requirepass: passwords")]
    [InlineData("config.bind=127.0.0.1", "config cannot set bind: the chart depends on it\n")]
    [InlineData("resources.limits.memroy=1Gi", "memroy")]
    [InlineData("resources.limits.memory=512m", "limits.memory is below resources.requests.memory, which is 256Mi")]
    [InlineData("resources.limits.memory=268435455", "limits.memory is below")]
    [InlineData("auth.secret=a,config.protected-mode=no", "config cannot set protected-mode")]
    [InlineData("durable=true,config.appendonly=false", "durable needs appendonly yes")]
    [InlineData("durable=true,config.appendfsync=everysec", "durable needs appendfsync always")]
    [InlineData("patienceSeconds=30", "/patienceSeconds")]
    [InlineData("dnsCacheSeconds=300", "raise patienceSeconds above 305")]
    [InlineData("image.repository=registry.example:5000/hexad:0.3.0", "put that into image.tag")]
    public void A_bad_value_is_refused_with_the_reason(string value, string reason)
    {
        Outcome outcome = Chart.Template(value);
        Assert.Equal(1, outcome.Code);
        Assert.Contains(reason, outcome.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0770", "770")]
    [InlineData("0600", "600")]
    [InlineData("770", "770")]
    [InlineData("'0770'", "0770")]
    public void A_mode_in_a_file_of_values_keeps_its_digits(string typed, string rendered)
    {
        Chart.Require();
        Outcome outcome = Shell.Run("env", ["-i", Chart.Program, "template", "hexad", Chart.Folder, "--set", Chart.Choices, "--values=-"],
            $"config:\n  unixsocketperm: {typed}\n");
        Assert.EndsWith($"\nunixsocketperm {rendered}\n", Chart.Parse(outcome.Output).OfType<V1ConfigMap>().Single().Data["hexad.conf"]);
    }

    [Theory]
    [InlineData("1500m", "")]
    [InlineData("2500m", "io-threads 2\n")]
    [InlineData("32", "io-threads 8\n")]
    public void The_limit_of_CPUs_sets_the_number_of_threads(string limit, string line) => Assert.EndsWith($"metrics-port 9121\n{line}",
        Chart.Render($"resources.limits.cpu={limit}").OfType<V1ConfigMap>().Single().Data["hexad.conf"]);

    /// <summary>The last line for an option counts.</summary>
    [Fact]
    public void The_threads_of_config_override_those_of_the_limit() => Assert.EndsWith("\nio-threads 1\n",
        Chart.Render("resources.limits.cpu=4", "config.io-threads=1").OfType<V1ConfigMap>().Single().Data["hexad.conf"]);

    [Theory]
    [InlineData("auth.secret=a", "Set durable to")]
    [InlineData("durable=true", "Set auth.secret to")]
    public void The_password_and_durability_have_no_default(string value, string advice) =>
        Assert.Contains(advice, Chart.Helm("template", "hexad", Chart.Folder, "--set", value).Error, StringComparison.Ordinal);

    [Fact]
    public void Durable_shards_without_replicas_get_a_warning()
    {
        Outcome outcome = Chart.Helm("install", "hexad", Chart.Folder, "--dry-run=client", "--set=durable=true,replicas=0,auth.secret=");
        string notes = outcome.Output.Split("NOTES:")[^1];
        Assert.Contains("loses its data with its volume, although it is durable", notes, StringComparison.Ordinal);
    }

    /// <summary>The values are removed, as they may be missing in an upgrade with --reuse-values.</summary>
    [Fact]
    public void Only_the_container_that_looks_up_the_zone_has_a_right_and_only_in_its_namespace()
    {
        List<object> objects = Chart.Render("zoneLookup=null", "dnsCacheSeconds=null", "topologySpreadConstraints=null");
        V1PolicyRule rule = Assert.Single(objects.OfType<V1Role>().Single().Rules);
        Assert.Equal(["endpointslices", "list"], rule.Resources.Concat(rule.Verbs));
        Assert.Empty(objects.OfType<V1ClusterRole>());
        V1PodSpec pod = objects.OfType<V1StatefulSet>().Single().Spec.Template.Spec;
        Assert.Equal(("hexad-zone", "hexad-zone"), (pod.ServiceAccountName, pod.ServiceAccount));
        Assert.False(pod.AutomountServiceAccountToken);
        Assert.Equal(["data", "config"], pod.Containers.Single().VolumeMounts.Select(static mount => mount.Name));
        Assert.Equal(32, pod.Containers[0].ReadinessProbe.InitialDelaySeconds);
        Assert.Equal(Tenant.ZoneLabel, pod.TopologySpreadConstraints.Single().TopologyKey);
    }

    [Theory]
    [InlineData("durable=true", false)]
    [InlineData("zoneLookup=null", false)]
    [InlineData("zoneLookup=false", false)]
    [InlineData("zoneLookup=true", true)]
    public void An_upgrade_of_a_release_without_a_role_makes_one_only_on_request(string value, bool hasRole)
    {
        Outcome outcome = Chart.Helm("template", "hexad", Chart.Folder, "--is-upgrade", "--set", Chart.Choices, "--set", value);
        Assert.True(outcome.Code == 0, outcome.ToString());
        List<object> objects = Chart.Parse(outcome.Output);
        Assert.Equal(hasRole, objects.Exists(static each => each is V1Role or V1RoleBinding or V1ServiceAccount));
        Assert.Equal(hasRole, objects.OfType<V1StatefulSet>().Single().Spec.Template.Spec.ServiceAccountName is not null);
    }

    [Fact]
    public void Optional_values_can_be_removed_and_a_parent_chart_can_set_enabled()
    {
        string[] names =
            ["affinity", "podSecurityContext", "podLabels", "podAnnotations", "nodeSelector", "tolerations", "resources", "config"];
        List<object> objects = Chart.Render([.. names.Select(static name => $"{name}=null"), "enabled=true"]);
        Assert.Null(objects.OfType<V1StatefulSet>().Single().Spec.Template.Spec.SecurityContext);
    }

    [Theory]
    [InlineData("durable=true", "true")]
    [InlineData("auth.secret=a", null)]
    [InlineData("serviceMonitor.enabled=true", null)]
    public void Pods_ask_for_a_scrape_only_without_a_password_and_a_monitor(string value, string? scrape) => Assert.Equal(scrape,
        Chart.Render(value).OfType<V1StatefulSet>().Single().Spec.Template.GetAnnotation("prometheus.io/scrape"));

    [Fact]
    public void The_hooks_check_the_new_configuration_and_no_two_jobs_have_one_name()
    {
        List<object> objects = Chart.Render(Everything);
        V1Job[] upgrade = Chart.Jobs(objects, "pre-upgrade"), rollback = Chart.Jobs(objects, "pre-rollback");
        V1Job job = Chart.Job(objects), check = Assert.Single(Chart.Jobs(objects, "pre-install"));
        Assert.Equal(["hexad-check", "hexad-shrink"], upgrade.Select(static hook => hook.Name()));
        Assert.Equal(["hexad-check", "hexad-rollback"], rollback.Select(static hook => hook.Name()));
        Assert.Distinct(objects.OfType<V1Job>().Select(static any => any.Name()));
        Assert.Equal(Arguments(upgrade[1]), Arguments(rollback[1]).Where(static argument => argument != "--reshape"));
        Assert.Contains("--before-update", Arguments(upgrade[1]));
        Assert.Contains("--follow", Arguments(job));
        Assert.Contains("cluster-single-shard=yes", Arguments(upgrade[1]));
        Assert.All([job, upgrade[1]], static mover => Assert.Contains("--allow-eviction", Arguments(mover)));
        Assert.All([job, upgrade[1]], static mover => Assert.Contains("--accept-gap", Arguments(mover)));
        Assert.Equal(objects.OfType<V1ConfigMap>().Single().Data["hexad.conf"], check.Spec.Template.GetAnnotation("hexad.conf") + "\n");
        Assert.Equal(["server", "--check-config"], Arguments(check).Take(2));
        Assert.Contains("--user monitor on >$(PASSWORD_0) +ping +info --user shop", string.Join(' ', Arguments(check)));
    }

    [Fact]
    public void The_plain_manifests_keep_the_earlier_configuration_and_wait_for_a_replaced_image()
    {
        const string Earlier = "hexad";
        List<object> now = Chart.Parse(File.ReadAllText(Chart.Manifests).Replace("hexad:latest", "hexad:next", StringComparison.Ordinal));
        Assert.NotEqual(Earlier, now.OfType<V1ConfigMap>().Single().Name());
        V1Volume volume = now.OfType<V1StatefulSet>().Single().Spec.Template.Spec.Volumes.Single(static any => any.Name == "config");
        Assert.Contains(volume.Projected.Sources, source => source.ConfigMap.Name == Earlier && source.ConfigMap.Optional == true);
        IList<string> arguments = Arguments(Chart.Job(now));
        Assert.EndsWith("hexad:next", arguments[arguments.IndexOf("--when") + 1]);
    }

    [Fact]
    public void Another_image_makes_another_job()
    {
        static string Job(string tag) =>
            Chart.Render($"image.tag={tag}").OfType<V1Job>().Single(static job => job.Metadata.Annotations is null).Name();
        Assert.NotEqual(Job("one"), Job("two"));
    }

    /// <summary>To write them, set HEXAD_WRITE_MANIFESTS.</summary>
    [Fact]
    public void The_plain_manifests_are_rendered_from_the_chart()
    {
        Outcome outcome = Chart.Template("plainManifests=true,durable=true,auth.secret=hexad-auth");
        Assert.True(outcome.Code == 0, outcome.ToString());
        string rendered = Header + Filler().Replace(outcome.Output, "");
        if (Environment.GetEnvironmentVariable(WriteVariable) is not null) File.WriteAllText(Chart.Manifests, rendered);
        Assert.Equal(rendered, File.ReadAllText(Chart.Manifests));
    }

    /// <summary>Kubernetes refuses other changes of a StatefulSet, and all changes of a job's pod.</summary>
    [Fact]
    public void The_plain_manifests_change_nothing_that_is_immutable()
    {
        string file = $"{EarlierReleases.CommitOf(EarlierReleases.Last)}:packaging/kubernetes/hexad.yaml";
        Outcome released = Shell.Run("git", ["-C", SourceTree.Root, "show", file]);
        Assert.SkipWhen(released.Code != 0, "This clone lacks the last release");
        List<object> old = Chart.Parse(released.Output), now = Chart.Parse(File.ReadAllText(Chart.Manifests));
        static string Immutable(List<object> objects)
        {
            V1StatefulSet set = objects.OfType<V1StatefulSet>().Single();
            set.Spec.Template = null;
            return KubernetesJson.Serialize(set) + KubernetesJson.Serialize(objects.OfType<V1Service>().First());
        }

        Assert.Equal(Immutable(old), Immutable(now));
        Assert.NotNull(now.OfType<V1Job>().Single().Spec.TtlSecondsAfterFinished);
    }

    [Fact]
    public void The_values_on_the_page_are_accepted()
    {
        string page = File.ReadAllText(SourceTree.PathTo("docs/by-hand/kubernetes.md"));
        string[] values = [.. PageValue().Matches(page).Select(static match => match.Groups[1].Value.Trim('\''))];
        Assert.NotEmpty(values);
        Assert.Single(Chart.Render(values).OfType<V1StatefulSet>());
        Assert.All(page.Split('\n').Where(static line => line.StartsWith("helm install", StringComparison.Ordinal)),
            static line => Assert.Contains("--set durable=true", line, StringComparison.Ordinal));
    }

    private static IList<string> Arguments(V1Job job) => job.Spec.Template.Spec.Containers[0].Args;

    [GeneratedRegex(@"^(# Source: .*)?\n", RegexOptions.Multiline)]
    private static partial Regex Filler();

    [GeneratedRegex(@"--set ('[^']*'|[^\s`]+)")]
    private static partial Regex PageValue();
}
