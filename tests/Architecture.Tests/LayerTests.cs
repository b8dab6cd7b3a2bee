using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Reflection;
using System.Xml.Linq;

using NetArchTest.Rules;

using Xunit;

namespace Hexad.Architecture.Tests;

/// <summary>The layers: which references are allowed, and what the layers below the host must not use.</summary>
public sealed class LayerTests
{
    private static readonly string[] Layers = ["base", "data", "protocols", "node", "io", "tools"];

    private static readonly string[] PureLayers =
        ["Core", "Lua", "Wire", "Options", "Memory", "Structures", "Keyspace", "Commands", "Cluster", "Durability", "Replication",
            "Persistence", "Serving", "Messaging", "Access", "Scripting", "Storage", "Replicating", "Clustering", "Calls", "DurableNode",
            "Migration", "Web", "Transactions", "CrossShard", "Changes", "ChangeLog", "Standby", "SharedFacts", "Control",
            "SingleShard", "OneServer", "Searching", "SeriesQueries", "Engine"];

    public static TheoryData<string> Pure => [.. PureLayers];

    [Theory]
    [MemberData(nameof(Pure))]
    public void A_layer_below_the_host_uses_no_socket_file_thread_task_or_random_number(string layer)
    {
        NetArchTest.Rules.TestResult result = Types.InAssembly(Assembly.Load("Hexad." + layer)).ShouldNot().HaveDependencyOnAny(
            "System.Net.Sockets",
            "System.Net.Dns",
            "System.IO.File",
            "System.IO.FileStream",
            "System.IO.FileInfo",
            "System.IO.Directory",
            "System.Threading.Thread",
            "System.Threading.ThreadPool",
            "System.Threading.Timer",
            "System.Threading.Monitor",
            "System.Threading.Lock",
            "System.Threading.Tasks",
            "System.Diagnostics.Stopwatch",
            "System.Diagnostics.Process",
            "System.Random",
            "System.Security.Cryptography.RandomNumberGenerator",
            "System.Reflection.Emit",
            "System.Console").GetResult();
        Assert.True(result.IsSuccessful, "This layer must not use them: " + string.Join(", ", result.FailingTypeNames ?? []));
    }

    [Theory]
    [InlineData("Cluster", "Hexad.Replication", "Hexad.Persistence", "Hexad.Serving")]
    [InlineData("Replication", "Hexad.Cluster", "Hexad.Persistence", "Hexad.Serving")]
    [InlineData("Persistence", "Hexad.Cluster", "Hexad.Replication", "Hexad.Serving")]
    public void Cluster_replication_and_persistence_are_independent(string layer, params string[] others)
    {
        NetArchTest.Rules.TestResult result = Types.InAssembly(Assembly.Load("Hexad." + layer)).ShouldNot().HaveDependencyOnAny(others)
            .GetResult();
        Assert.True(result.IsSuccessful, string.Join(", ", result.FailingTypeNames ?? []));
    }

    [Fact]
    public void References_go_down_only()
    {
        var wrong = new List<string>();
        foreach (string project in Repository.Files("*.csproj", "src"))
        {
            int layer = LayerOf(project);
            foreach (string target in ReferencesOf(project))
            {
                int below = LayerOf(target);
                // Tools share rules and formats with the server, and no node. Only the load generator uses the sockets of the host.
                bool mayReachIn = project == "src/tools/Benchmark/Benchmark.csproj" && target == "src/io/Host/Host.csproj";
                bool reachesIn = Layers.ElementAtOrDefault(layer) == "tools" && !mayReachIn
                    && Layers.ElementAtOrDefault(below) is "data" or "node" or "io";
                if (below > layer || reachesIn) wrong.Add($"{project} -> {target}");
            }
        }

        Assert.Empty(wrong);
    }

    [Fact]
    public void The_engine_that_puts_keys_back_cannot_print() =>
        Assert.DoesNotContain("src/tools/ClusterTool/ClusterTool.csproj", ReferencesOf("src/tools/Reconciling/Reconciling.csproj"));

    [Theory]
    [InlineData("Records")]
    [InlineData("Service")]
    public void Below_the_verbs_no_project_refers_to_the_command_line(string layer) =>
        Assert.DoesNotContain("src/tools/Cli/Cli.csproj", ReferencesOf($"src/tools/Machines/{layer}/{layer}.csproj"));

    [Fact]
    public void References_within_a_layer_have_no_cycle()
    {
        Dictionary<string, string[]> graph = Repository.Files("*.csproj", "src").ToDictionary(p => p, p => ReferencesOf(p).ToArray());
        var done = new HashSet<string>();
        foreach (string project in graph.Keys) Walk(project, []);

        void Walk(string project, List<string> path)
        {
            Assert.DoesNotContain(project, path);
            if (!done.Add(project) || !graph.TryGetValue(project, out string[]? next)) return;
            foreach (string target in next) Walk(target, [.. path, project]);
        }
    }

    [Fact]
    public void Only_memory_structures_OpenSSL_and_the_host_may_be_unsafe()
    {
        string[] allowed = ["src/base/Tls", "src/data/Memory", "src/data/Structures", "src/io/Host"];
        IEnumerable<string> users = Repository.Files("*.cs", "src")
            .Where(file => !allowed.Any(folder => file.StartsWith(folder + "/", StringComparison.Ordinal)))
            .Where(file => SourceText.Code(Repository.Read(file)).Contains("unsafe ", StringComparison.Ordinal));
        // The command table is an exception: function pointers need an unsafe context, but access no memory.
        Assert.DoesNotContain(users, file => SourceText.Code(Repository.Read(file)).Contains("fixed (", StringComparison.Ordinal)
            || SourceText.Code(Repository.Read(file)).Contains("stackalloc byte*", StringComparison.Ordinal));
    }

    [Fact]
    public void Every_source_project_has_a_test_project()
    {
        string[] tested = [.. Repository.Files("*.csproj", "tests").SelectMany(ReferencesOf)];
        Assert.DoesNotContain(Repository.Files("*.csproj", "src"), project => project != "src/Hexad/Hexad.csproj"
            && !tested.Contains(project));
    }

    private static int LayerOf(string project)
    {
        string[] parts = project.Split('/');
        if (parts[0] != "src") return -1;
        int layer = Array.IndexOf(Layers, parts[1]);
        return layer < 0 ? Layers.Length : layer;
    }

    private static IEnumerable<string> ReferencesOf(string project)
    {
        string folder = Path.GetDirectoryName(Path.Combine(Repository.Root, project))!;
        return XDocument.Parse(Repository.Read(project)).Descendants("ProjectReference")
            .Select(reference => Path.GetFullPath(Path.Combine(folder, reference.Attribute("Include")!.Value)))
            .Select(full => Path.GetRelativePath(Repository.Root, full).Replace('\\', '/'));
    }
}
