using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading;

using Hexad.Client;
using Hexad.Machines;

using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>Machines without nodes, on loopback addresses of their own. The first can answer as a service.</summary>
public abstract class SetupScene : IDisposable
{
    // With it, all ports of a machine are outside the range that other tests use.
    private protected const int Port = 32379;

    private static int _sceneCount;
    private readonly int _number = Interlocked.Increment(ref _sceneCount);
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-setup-").FullName;

    private protected Dictionary<int, IDisposable> Listeners { get; } = [];

    /// <summary>The names of the requests that the first machine has got.</summary>
    private protected List<string> Requests { get; } = [];

    /// <summary>Changes the reply of the first machine to the request with a name.</summary>
    private protected Func<string, string[], string[]> Alter { get; set; } = static (_, reply) => reply;

    public void Dispose()
    {
        foreach (IDisposable listener in Listeners.Values) listener.Dispose();
        Directory.Delete(_folder, recursive: true);
        GC.SuppressFinalize(this);
    }

    private protected string Address(int machine) => $"127.{100 + (Environment.ProcessId % 100)}.{_number}.{machine}";

    private protected string PathOf(string name) => Path.Join(_folder, name);

    private protected MachineDirectory Machine(int machine) => new(PathOf($"machine {machine}"));

    private protected void Init(int machine, params string[] flags) => NewMachine.Attempt(() => new InitCommand(
        Line(InitCommand.CreateFlags, machine, ["--sharded", .. flags], ["--port", $"{Port}"], ["--node-memory", "32mb"])).SetUp());

    private protected void Join(int machine, params string[] arguments) =>
        NewMachine.Attempt(() => new JoinCommand(Line(JoinCommand.Flags, machine, arguments)).SetUp());

    /// <summary>Sets the first machine up, opens its ports, and returns a token.</summary>
    private protected JoinToken Found(params string[] flags)
    {
        Init(1, flags);
        MachineDirectory first = Machine(1);
        foreach (int port in first.Nodes.SelectMany(static node => new[] { node.Port, node.Port + MachineSettings.BusOffset }))
            Listeners[port] = Ambient.Listen(new Endpoint(Address(1), port));
        TlsFiles files = first.Certificates.Files;
        var requests = new ServiceRequests(first, new MachineSetup(first), new DutySupervisor());
        Endpoint service = first.Settings.ServiceAt(Address(1));
        Listeners[service.Port] = new RequestListener(service, files, request =>
        {
            Requests.Add(request[0]);
            Reply reply = requests.Answer(request);
            return reply.IsError ? reply : Reply.Aggregate(ReplyKind.Array,
                [.. Alter(request[0], [.. reply.Elements.Select(it => it.Text)]).Select(it => Reply.Scalar(ReplyKind.Bulk, it))]);
        });
        return JoinToken.Issue(first, [service], Ambient.UnixMs + JoinToken.DefaultLifetimeMs);
    }

    private protected void AssertRefused(string reason, Action command)
    {
        string[] before = Files();
        Assert.Contains(reason, Assert.Throws<MachineException>(command).Message, StringComparison.Ordinal);
        Assert.Equal(before, Files());
    }

    /// <summary>The names and contents of all files and directories, but for the log that also notes a join that fails.</summary>
    private protected string[] Files() => [.. Directory.GetFileSystemEntries(_folder, "*", SearchOption.AllDirectories)
        .Where(static path => Path.GetFileName(path) != AuditLog.FileName)
        .Order(StringComparer.Ordinal).Select(static path => File.Exists(path) ? path + File.ReadAllText(path) : path)];

    private CommandLine Line(Flag[] flags, int machine, string[] arguments, params string[][] defaults)
    {
        defaults = [["--dir", Machine(machine).Root], ["--address", Address(machine)], .. defaults];
        return new CommandLine(
            new MachineCommand("test", "TOKEN", "", flags, static _ => 0) { Example = "TOKEN" },
            [.. defaults.Where(option => !arguments.Contains(option[0])).SelectMany(static option => option), .. arguments],
            new ToolConsole(Stream.Null, Stream.Null, Stream.Null));
    }
}
