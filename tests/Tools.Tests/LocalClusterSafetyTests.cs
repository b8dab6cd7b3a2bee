using System;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Text;
using System.Threading;
using Hexad.Client;
using Hexad.Up;
using Xunit;
using FreePorts = Hexad.Processes.FreePorts;

namespace Hexad.Tools.Tests;

/// <summary>The instances that "up" and "down" start and stop while other servers use their ports.</summary>
public sealed class LocalClusterSafetyTests : IDisposable
{
    private const string ConfigFile = "/c/127.0.0.1-6379/redis-6379.conf";
    private readonly string _root = Path.Combine(Path.GetTempPath(), "hexad-up-" + Guid.NewGuid().ToString("N"));
    private readonly MemoryStream _output = new();
    private readonly ToolConsole _console;

    public LocalClusterSafetyTests() => _console = new ToolConsole(Stream.Null, _output, _output);

    public void Dispose()
    {
        if (Directory.Exists(_root)) Directory.Delete(_root, recursive: true);
    }

    [Theory]
    [InlineData(70, ConfigFile, 70, true, OccupantKind.Instance)]
    [InlineData(70, ConfigFile, 71, true, OccupantKind.Stranger)]
    [InlineData(70, ConfigFile, null, true, OccupantKind.Stranger)]
    [InlineData(70, "/other/127.0.0.1-6379/redis-6379.conf", 70, true, OccupantKind.Stranger)]
    [InlineData(null, "", 70, true, OccupantKind.Unidentified)]
    [InlineData(null, "", null, true, OccupantKind.Stranger)]
    [InlineData(null, "", 70, false, OccupantKind.None)]
    public void Only_a_server_whose_own_reply_fits_the_pid_file_is_an_instance(
        int? reported, string configFile, int? written, bool isTaken, OccupantKind expected)
    {
        string? info = reported is null ? null : $"# Server\r\nprocess_id:{reported}\r\nconfig_file:{configFile}\r\n";
        Assert.Equal(expected, Occupant.Of(info, written, ConfigFile, isTaken).Kind);
    }

    [Fact]
    public void Up_leaves_a_strangers_server_alone_and_nothing_behind()
    {
        using ScriptedServer stranger = Stranger();
        var folder = new ClusterFolder(_root);
        var stopped = new LocalNode("127.0.0.7", FreePorts.TakeWithSentinel(2), 0, true);
        var cluster = new LocalCluster([stopped, Node(stranger)], folder, _console);
        Assert.False(cluster.HasRoom());

        // The program would create a file. It is not started, although the ports of the first instance are free.
        string trace = Path.GetTempFileName();
        File.Delete(trace);
        Assert.False(cluster.Start("/usr/bin/touch", [trace], new ManualResetEventSlim()));
        Assert.False(File.Exists(trace) || Directory.Exists(_root));
        Assert.DoesNotContain(stranger.Asked, a => a.StartsWith("SHUTDOWN", StringComparison.OrdinalIgnoreCase));
        Assert.Contains(
            $"127.0.0.1:{stranger.Port}: port {stranger.Port} or {stranger.Port + 10_000} is taken by another program (pid 4711).",
            Output(), StringComparison.Ordinal);
    }

    [Fact]
    public void Down_stops_neither_a_server_on_its_port_nor_a_process_that_has_its_old_number()
    {
        using ScriptedServer stranger = Stranger();
        using Process bystander = Process.Start("sleep", "60");
        try
        {
            var folder = new ClusterFolder(_root);
            LocalNode node = Node(stranger);
            folder.Write([node], 1000, pinSource: false);
            File.WriteAllText(folder.PidFile(node), $"{bystander.Id}\n");
            Assert.True(new LocalCluster([node], folder, _console).StopAll());
            Assert.False(bystander.HasExited);
            Assert.DoesNotContain(stranger.Asked, a => a.StartsWith("SHUTDOWN", StringComparison.OrdinalIgnoreCase));
            Assert.Contains("is not stopped", Output(), StringComparison.Ordinal);
        }
        finally
        {
            bystander.Kill();
        }
    }

    [Fact]
    public void Down_stops_the_process_that_the_pid_file_and_the_server_agree_on()
    {
        using Process instance = Process.Start("sleep", "60");
        var folder = new ClusterFolder(_root);
        LocalNode? node = null;
        using var server = new ScriptedServer(
            words => words[0] == "INFO" ? Info(instance.Id, folder.ConfigFile(node!)) : "*1\r\n$6\r\nmaster\r\n");
        node = Node(server);
        folder.Write([node], 1000, pinSource: false);
        File.WriteAllText(folder.PidFile(node), $"{instance.Id}\n");
        Assert.True(new LocalCluster([node], folder, _console).StopAll());
        Assert.True(instance.WaitForExit(10_000));
    }

    [Fact]
    public void Two_commands_do_not_start_and_stop_in_one_folder_at_once()
    {
        var folder = new ClusterFolder(_root);
        Directory.CreateDirectory(_root);
        using (FileStream? first = folder.TryLock())
        {
            Assert.NotNull(first);
            Assert.Null(new ClusterFolder(_root).TryLock());
        }

        using FileStream? next = folder.TryLock();
        Assert.NotNull(next);
    }

    private static ScriptedServer Stranger() => new(words => words[0] == "INFO" ? Info(4711, "/etc/redis/redis.conf") : "+PONG\r\n");

    private static string Info(int pid, string configFile)
    {
        string text = $"# Server\r\nprocess_id:{pid}\r\nconfig_file:{configFile}\r\n";
        return $"${Encoding.UTF8.GetByteCount(text)}\r\n{text}\r\n";
    }

    private static LocalNode Node(ScriptedServer server) => new("127.0.0.1", server.Port, 0, true);

    private string Output()
    {
        _console.Flush();
        return Encoding.UTF8.GetString(_output.ToArray());
    }
}
