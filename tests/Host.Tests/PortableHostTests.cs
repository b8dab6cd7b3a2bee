using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using System.Threading;
using Hexad.Host.Files;
using Hexad.Host.Native;
using Hexad.Host.Process;
using Hexad.Processes;
using Xunit;

namespace Hexad.Host.Tests;

/// <summary>The host for Windows and macOS.</summary>
public sealed class PortableHostTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-portable-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Files_and_TLS_work_without_native_calls()
    {
        Assert.SkipWhen(PortableHost.IsUsed, "All tests run on the portable host");
        Outcome outcome = PortableHost.RunTests("*.FileTests.*", "*.TlsTests.*");
        Assert.True(outcome.Code == 0, outcome.ToString());
        Assert.Matches("Total: [1-9][0-9]", outcome.Output);
    }

    [Theory]
    [InlineData("daemonize", "yes")]
    [InlineData("syslog-enabled", "yes")]
    [InlineData("server-cpulist", "0")]
    [InlineData("bio-cpulist", "0")]
    [InlineData("unixsocketgroup", "root")]
    [InlineData("tls-ciphers", "HIGH")]
    public void What_cannot_work_is_refused_at_the_start(string option, string value)
    {
        using var certificates = new Certificates();
        (string certificate, string key) = certificates.Issue("server");
        Outcome outcome = Shell.Run("env",
        [
            PortableHost.Setting, SourceTree.PathTo("src/Hexad/bin/Release/net10.0/hexad"),
            "server", "--port", "0", "--bind", "127.0.0.1", "--dir", _folder,
            "--unixsocket", "socket", "--tls-port", $"{FreePorts.Take()}", "--tls-cert-file", certificate, "--tls-key-file", key,
            "--tls-auth-clients", "no", "--" + option, value,
        ]);
        Assert.Equal(1, outcome.Code);
        Assert.Contains($"The option {option} needs Linux", outcome.Output + outcome.Error);
    }

    [Fact]
    public void A_misspelt_host_is_refused()
    {
        Outcome outcome = Shell.Run("env", ["HEXAD_HOST=Portable", SourceTree.Hexad, "--version"]);
        Assert.Equal((1, "hexad: HEXAD_HOST must be native or portable, not 'Portable'.\n"), (outcome.Code, outcome.Error));
    }

    [Fact]
    public void A_node_without_a_free_descriptor_answers_INFO()
    {
        const int Limit = 200;
        string script = $"ulimit -n {Limit}; exec env {PortableHost.Setting} \"$0\" \"$@\"";
        string[] program = ["/bin/sh", "-c", script, SourceTree.Hexad, "server"];
        using var server = ServerProcess.At(program, _folder, "127.0.0.1", FreePorts.Take());
        server.Start();
        server.AwaitAnswer();
        using var first = new TcpClient("127.0.0.1", server.Port) { ReceiveTimeout = Patience.UsualMs };
        using var replies = new StreamReader(first.GetStream());
        string Ask(string command, string field)
        {
            first.Client.Send(Encoding.ASCII.GetBytes(command + "\r\n"));
            string? line;
            while ((line = replies.ReadLine()) is not null && !line.StartsWith(field, StringComparison.Ordinal)) continue;
            return line?[field.Length..] ?? server.Log;
        }

        string descriptors = $"/proc/{Ask("INFO", "process_id:")}/fd";
        List<TcpClient> others = [.. Enumerable.Range(0, Limit).Select(_ => new TcpClient("127.0.0.1", server.Port))];
        Patience.Until(() => Directory.GetFileSystemEntries(descriptors).Length >= Limit, "the node has no descriptor left");
        Assert.Matches("^[1-9][0-9]+$", Ask("INFO", "used_memory_rss:"));
        others.ForEach(static other => other.Dispose());
        server.AwaitAnswer();
    }

    [Fact]
    public void The_handler_of_a_closed_console_returns_only_when_the_nodes_have_ended()
    {
        using var isAsked = new ManualResetEventSlim();
        using var events = new ConsoleEvents(isAsked.Set);
        var handler = new Thread(() => events.Handle(new PosixSignalContext(PosixSignal.SIGHUP)));
        handler.Start();
        isAsked.Wait(TestContext.Current.CancellationToken);
        Patience.Until(() => handler.ThreadState == ThreadState.WaitSleepJoin, "the handler waits");
        events.Dispose();
        Assert.True(handler.Join(Patience.UsualMs));
    }

    [Fact]
    public void A_node_can_write_and_rename_a_file_that_it_has_locked_and_another_cannot_lock_it()
    {
        PortableFiles own = new(), other = new();
        (string path, string target) = (Path.Combine(_folder, "temp"), Path.Combine(_folder, "dump"));
        using (OpenFile held = own.Lock(path, 0, out _)!)
        {
            using (OpenFile file = own.Open(path, OpenMode.Append, out _)!) Assert.Equal(SystemError.None, file.Write("data"u8));
            Assert.Null(other.Lock(path, 0, out SystemError refusal));
            Assert.Equal(SystemError.WouldBlock, refusal);
            Assert.Equal(SystemError.None, own.Rename(path, target));
            using (OpenFile file = own.Open(target, OpenMode.Append, out _)!) Assert.Equal(SystemError.None, file.Write("!"u8));
        }

        Assert.Equal("data!", File.ReadAllText(target));
        using OpenFile? next = other.Lock(target, 0, out _);
        Assert.NotNull(next);
    }

    [Theory]
    [InlineData("*.conf")]
    [InlineData("?.con*")]
    [InlineData(".*.conf")]
    [InlineData("none/*.conf")]
    [InlineData("nodes[1]/*")]
    public void A_pattern_matches_the_same_files_as_on_Linux(string pattern)
    {
        Directory.CreateDirectory(Path.Combine(_folder, "folder.conf"));
        Directory.CreateDirectory(Path.Combine(_folder, "nodes[1]"));
        foreach (string name in (string[])["b.conf", "a.conf", "ab.conf", ".hidden.conf", "c.CONF", "nodes[1]/d"])
            File.WriteAllText(Path.Combine(_folder, name), "");
        pattern = Path.Combine(_folder, pattern);
        Assert.Equal(SystemError.None, new LinuxFiles().Match(pattern, out List<string> expected));
        Assert.Equal(SystemError.None, new PortableFiles().Match(pattern, out List<string> files));
        Assert.Equal(expected, files);
    }

    [Theory]
    [InlineData("*/a.conf")]
    [InlineData("[ab].conf")]
    public void Other_patterns_are_refused(string pattern) =>
        Assert.Equal(SystemError.NotSupported, new PortableFiles().Match(Path.Combine(_folder, pattern), out _));

    [Fact]
    public void Errors_have_the_texts_of_Linux() => Assert.All(
        Enum.GetValues<SystemError>(),
        static error => Assert.Equal(Marshal.GetPInvokeErrorMessage((int)error), PortableErrors.Text(error)));

    [Fact]
    public void A_held_lock_and_a_full_disk_are_recognized_by_the_numbers_of_each_system()
    {
        Assert.Equal(SystemError.WouldBlock, PortableErrors.OfWindows(unchecked((int)0x80070020)));
        Assert.Equal(SystemError.NoSpace, PortableErrors.OfWindows(unchecked((int)0x80070070)));
        Assert.Equal(SystemError.WouldBlock, PortableErrors.OfUnix(35, isLinux: false));
        Assert.Equal(SystemError.NoSpace, PortableErrors.OfUnix(28, isLinux: false));
        Assert.Equal(SystemError.InputOutput, PortableErrors.OfUnix(11, isLinux: false));
    }

    [Theory]
    [InlineData(10_000_000)]
    [InlineData(24_000_000)]
    public void A_clock_with_another_unit_counts_nanoseconds_after_a_year(long frequency)
    {
        const long YearSeconds = 365 * 86_400;
        Assert.Equal(YearSeconds * 1_000_000_000, new HostClock(new Counter(frequency, YearSeconds * frequency)).GetTimestamp());
    }

    [ModuleInitializer]
    internal static void ForbidNativeCalls() => PortableHost.ForbidNativeCalls();

    private sealed class Counter(long frequency, long ticks) : TimeProvider
    {
        public override long TimestampFrequency => frequency;

        public override long GetTimestamp() => ticks;
    }
}
