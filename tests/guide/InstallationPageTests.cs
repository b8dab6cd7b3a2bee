using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Processes;
using k8s;
using k8s.Models;
using Xunit;

namespace Hexad.Guide;

/// <summary>Plays docs/packages.md on plain processes. The package managers and the machines are those of stand-ins.sh.</summary>
public sealed partial class InstallationPageTests : PageScene
{
    private const string Page = "docs/packages.md";

    private static string StandIns => $"SOURCE='{SourceTree.Root}'\n. \"$SOURCE/tests/guide/stand-ins.sh\"";

    [Fact]
    public void Every_section_with_commands_is_played() => Assert.Equal(
        ["From source", "Debian", "Container", "Kubernetes", ".NET tool"],
        Sections(Page).Where(section => Commands(section).Length > 0).Select(section => section[..section.IndexOf('\n')]));

    [Fact]
    public void The_target_of_make_exists_and_the_tool_starts_a_cluster() =>
        Run([StandIns, .. Commands(Section(Page, "From source")), .. Commands(Section(Page, ".NET tool"))]);

    [Fact]
    public void Three_machines_with_the_Debian_package_make_a_cluster_with_replicas()
    {
        string[] blocks = Commands(Section(Page, "Debian"));
        string output = Run(
            StandIns, "machines 3", On(3, blocks[..^1]), On(2, blocks[..^1]), On(1, [.. blocks, "hexad cli cluster nodes"]));
        Assert.Equal(2, ReplicaLine().Count(output));

        string On(int machine, string[] commands) => $"""
            ROOT='{Folder}/m{machine}' ip netns exec m{machine} sh -euxc "$(cat <<'MACHINE'
            {StandIns}
            {string.Join('\n', commands).Replace("/etc/hexad", "$ROOT/etc/hexad", StringComparison.Ordinal)}
            MACHINE
            )"
            """;
    }

    [Fact]
    public void The_container_serves_with_the_arguments_that_the_page_names()
    {
        string script = Read("scripts/image").Replace("\\\n", "", StringComparison.Ordinal);
        string[] arguments = [.. ImageArgument().Matches(script).Select(match => match.Groups[1].Value)];
        Assert.Contains($"`{string.Join(' ', arguments)}`", Read(Page), StringComparison.Ordinal);
        File.WriteAllLines(Path.Combine(Folder, "image-arguments"), arguments.Select(argument => argument == "/data" ? Folder : argument));
        Run([StandIns, .. Commands(Section(Page, "Container"))]);
    }

    [Fact]
    public void The_pods_and_the_job_of_the_manifests_make_a_cluster_with_replicas()
    {
        List<object> objects = KubernetesYaml.LoadAllFromString(Read("packaging/kubernetes/hexad.yaml"));
        V1StatefulSetSpec pods = objects.OfType<V1StatefulSet>().Single().Spec;
        string config = objects.OfType<V1ConfigMap>().Single().Data["hexad.conf"];
        for (int pod = 0; pod < pods.Replicas; pod++)
        {
            string root = Directory.CreateDirectory(Path.Combine(Folder, $"pod-{pod}")).FullName;
            File.WriteAllText(Path.Combine(root, "hexad.conf"), config.Replace("dir /data", $"dir {root}", StringComparison.Ordinal));
            File.WriteAllLines(Path.Combine(root, "arguments"), pods.Template.Spec.Containers[0].Args.Select(argument => argument
                .Replace("/etc/hexad", root, StringComparison.Ordinal).Replace("$(POD_NAME)", $"hexad-{pod}", StringComparison.Ordinal)));
        }

        File.WriteAllLines(Path.Combine(Folder, "job-arguments"), objects.OfType<V1Job>().Single().Spec.Template.Spec.Containers[0].Args);
        string output = Run(
        [
            StandIns, $"machines {pods.Replicas}", .. Commands(Section(Page, "Kubernetes")),
            "kubectl exec hexad-0 -- hexad cli cluster nodes",
        ]);
        Assert.Equal(3, ReplicaLine().Count(output));
    }

    [GeneratedRegex(@"--config\.cmd +'?([^'\s]+)")]
    private static partial Regex ImageArgument();

    [GeneratedRegex(@"^[0-9a-f]{40} \S+ (myself,)?slave ", RegexOptions.Multiline)]
    private static partial Regex ReplicaLine();
}
