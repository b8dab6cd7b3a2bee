using System;
using System.Diagnostics;
using System.IO;
using System.Text;
using System.Threading;
using Hexad.Client;
using Hexad.Up;
using Xunit;
using FreePorts = Hexad.Processes.FreePorts;

namespace Hexad.Tools.Tests;

/// <summary>"hexad up" and "hexad down" with links to their directory, ports in use, and the shell of macOS.</summary>
public sealed class LocalFolderTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("hexad-local-").FullName;
    private readonly MemoryStream _output = new();
    private readonly ToolConsole _console;

    public LocalFolderTests() => _console = new ToolConsole(Stream.Null, _output, _output);

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("absolute/a.conf", OccupantKind.Instance)]
    [InlineData("other/up/real/a.conf", OccupantKind.Instance)]
    [InlineData("other/chain/a.conf", OccupantKind.Instance)]
    [InlineData("other/a.conf", OccupantKind.Stranger)]
    [InlineData("circle/a.conf", OccupantKind.Stranger)]
    public void An_instance_is_recognized_through_links(string spelling, OccupantKind expected)
    {
        string real = Directory.CreateDirectory($"{_root}/real").FullName;
        Directory.CreateDirectory($"{_root}/other");
        Directory.CreateSymbolicLink($"{_root}/absolute", real + "/");
        Directory.CreateSymbolicLink($"{_root}/other/up", "..");
        Directory.CreateSymbolicLink($"{_root}/other/chain", "up/absolute");
        Directory.CreateSymbolicLink($"{_root}/circle", "circle");
        (string one, string other) = ($"{real}/a.conf", $"{_root}/{spelling}");
        Assert.Equal(expected, Occupant.Of(Info(70, one), 70, other, isTaken: true).Kind);
        Assert.Equal(expected, Occupant.Of(Info(70, other), 70, one, isTaken: true).Kind);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Down_fails_in_a_directory_that_was_moved_under_its_running_nodes_but_not_in_a_copy(bool isMoved)
    {
        ClusterFolder former = new($"{_root}/old"), folder = new($"{_root}/new");
        string info = "";
        using var server = new ScriptedServer(_ => $"${Encoding.UTF8.GetByteCount(info)}\r\n{info}\r\n");
        var node = new LocalNode("127.0.0.1", server.Port, 0, true);
        info = Info(Environment.ProcessId, former.ConfigFile(node));
        former.Write([node], 1000, pinSource: false);
        File.WriteAllText(former.PidFile(node), $"{Environment.ProcessId}\n");
        Directory.Move(former.Root, folder.Root);
        if (!isMoved) former.Write([node], 1000, pinSource: false);
        Assert.Equal(!isMoved, new LocalCluster([node], folder, _console).StopAll());
        Assert.Contains($"were started in {former.Root}", Output(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_taken_port_of_the_dashboard_is_named_if_the_user_has_chosen_it()
    {
        using var stranger = new ScriptedServer(static _ => null);
        var node = new LocalNode("127.0.0.1", FreePorts.TakeWithSentinel(2), 0, true);
        var folder = new ClusterFolder(_root);
        folder.Write([node], 1000, pinSource: false);
        File.AppendAllText(folder.ConfigFile(node), $"metrics-port {stranger.Port}\n");
        using var stop = new ManualResetEventSlim();
        Assert.False(new LocalCluster([node], folder, _console).Start("/bin/true", [], stop));
        Assert.Contains($"port {stranger.Port} is taken by another program. It is the metrics-port in", Output(), StringComparison.Ordinal);
        Assert.Contains("metrics-port", File.ReadAllText(folder.ConfigFile(node)), StringComparison.Ordinal);
    }

    [Fact]
    public void A_port_is_in_use_while_it_accepts_connections()
    {
        using var server = new ScriptedServer(static _ => null);
        Assert.True(ServerProcess.IsListening("127.0.0.1", server.Port));
        Assert.False(ServerProcess.IsListening("127.0.0.9", FreePorts.TakeWithSentinel(2)));
    }

    [Fact]
    public void Without_setsid_a_server_leaves_the_process_group_all_the_same()
    {
        string file = $"{_root}/stat";
        string[] arguments = ["--posix", "-c", ServerProcess.Launch + "\nwait", "/bin/cat", file, "/proc/self/stat"];
        var start = new ProcessStartInfo("/bin/bash", arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment["PATH"] = _root;
        using Process shell = Process.Start(start)!;
        shell.WaitForExit();
        // pid, name, state, parent, process group
        string[] fields = File.ReadAllText(file).Split(' ');
        Assert.Equal(fields[0], fields[4]);
    }

    private static string Info(int pid, string configFile) => $"# Server\r\nprocess_id:{pid}\r\nconfig_file:{configFile}\r\n";

    private string Output()
    {
        _console.Flush();
        return Encoding.UTF8.GetString(_output.ToArray());
    }
}
