using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Wire.Resp;
using Xunit;

namespace Hexad.Replication.Tests;

public sealed class StreamApplierTests
{
    private const string Set = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n";
    private const string Ping = "*1\r\n$4\r\nping\r\n";
    private const string Multi = "*1\r\n$5\r\nMULTI\r\n";
    private const string Exec = "*1\r\n$4\r\nEXEC\r\n";
    private const string Incr = "*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n";

    [Fact]
    public void Empty_lines_between_units_are_no_part_of_the_stream_wherever_it_is_cut()
    {
        byte[] stream = Encoding.ASCII.GetBytes("\n" + Ping + "\n\n" + Multi + Incr + Exec + "\n" + Set + "\n");
        for (int cut = 0; cut <= stream.Length; cut++)
        {
            var target = new Target();
            var applier = new StreamApplier(target);
            applier.Receive(stream.AsSpan(0, cut));
            applier.Receive(stream.AsSpan(cut));
            Assert.Equal("ping|INCR n|SET k v", string.Join('|', target.Calls));
            Assert.Equal(Ping + Multi + Incr + Exec + Set, Encoding.ASCII.GetString(target.Bytes.ToArray()));
        }
    }

    [Fact]
    public void A_stream_cut_at_every_byte_is_applied_the_same()
    {
        byte[] stream = Encoding.ASCII.GetBytes(Ping + Set + Multi + Incr + Set + Exec + Incr);
        for (int cut = 0; cut <= stream.Length; cut++)
        {
            var target = new Target();
            var applier = new StreamApplier(target);
            applier.Receive(stream.AsSpan(0, cut));
            Assert.Equal(cut, target.Bytes.Count + applier.Pending);
            applier.Receive(stream.AsSpan(cut));
            Assert.Equal("ping|SET k v|INCR n|SET k v|INCR n", string.Join('|', target.Calls));
            Assert.Equal(stream, target.Bytes.ToArray());
            Assert.Equal(0, applier.Pending);
        }
    }

    [Fact]
    public void A_stream_that_comes_byte_by_byte_is_applied_the_same()
    {
        byte[] stream = Encoding.ASCII.GetBytes(Set + Multi + Incr + Exec + Ping);
        var target = new Target();
        var applier = new StreamApplier(target);
        foreach (byte b in stream) applier.Receive([b]);
        Assert.Equal("SET k v|INCR n|ping", string.Join('|', target.Calls));
        Assert.Equal(stream, target.Bytes.ToArray());
    }

    [Fact]
    public void Nothing_of_a_transaction_happens_before_its_exec()
    {
        var target = new Target();
        var applier = new StreamApplier(target);
        applier.Receive(Encoding.ASCII.GetBytes(Ping + Multi + Incr + Set));
        Assert.Equal(["ping"], target.Calls);
        Assert.Equal(Ping.Length, target.Bytes.Count);
        Assert.Equal(Multi.Length + Incr.Length + Set.Length, applier.Pending);
        applier.Receive(Encoding.ASCII.GetBytes(Exec));
        Assert.Equal(["ping", "INCR n", "SET k v"], target.Calls);
        Assert.Equal(2, target.Units);
    }

    [Fact]
    public void A_transaction_of_many_commands_is_applied_whole()
    {
        var target = new Target();
        var applier = new StreamApplier(target);
        var text = new StringBuilder(Multi);
        for (int i = 0; i < 100; i++) text.Append(Incr);
        applier.Receive(Encoding.ASCII.GetBytes(text + Exec));
        Assert.Equal(100, target.Calls.Count);
        Assert.Equal(1, target.Units);
    }

    [Fact]
    public void What_may_not_be_applied_yet_is_kept_in_order()
    {
        var target = new Target { MayApply = false };
        var applier = new StreamApplier(target);
        applier.Receive(Encoding.ASCII.GetBytes(Set));
        applier.Receive(Encoding.ASCII.GetBytes(Incr + Ping));
        Assert.Empty(target.Calls);
        target.MayApply = true;
        target.StopAfter = 1;
        applier.Resume();
        Assert.Equal(["SET k v"], target.Calls);
        target.MayApply = true;
        target.StopAfter = 0;
        applier.Receive(Encoding.ASCII.GetBytes(Set));
        Assert.Equal(["SET k v", "INCR n", "ping", "SET k v"], target.Calls);
    }

    [Fact]
    public void Long_values_survive_any_cut()
    {
        string value = new('x', 200_000);
        byte[] stream = Encoding.ASCII.GetBytes($"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$200000\r\n{value}\r\n" + Ping);
        for (int cut = 1; cut < stream.Length; cut += 9973)
        {
            var target = new Target();
            var applier = new StreamApplier(target);
            for (int at = 0; at < stream.Length; at += cut) applier.Receive(stream.AsSpan(at, Math.Min(cut, stream.Length - at)));
            Assert.Equal(2, target.Calls.Count);
            Assert.Equal(stream.Length, target.Bytes.Count);
        }
    }

    [Fact]
    public void What_is_no_command_is_a_fault()
    {
        var applier = new StreamApplier(new Target());
        applier.Receive("*1\r\n:5\r\n"u8);
        Assert.NotEqual("", applier.Fault);
    }

    [Fact]
    public void The_target_is_shown_the_commands_that_run_next_wherever_the_stream_is_cut()
    {
        byte[] stream = Encoding.ASCII.GetBytes(string.Concat("abcd".Select(static name => $"*1\r\n$1\r\n{name}\r\n")));
        for (int cut = 1; cut <= stream.Length; cut++)
        {
            var target = new Target();
            var applier = new StreamApplier(target);
            applier.Receive(stream.AsSpan(0, cut));
            applier.Receive(stream.AsSpan(cut));
            Assert.Equal(["a", "b", "c", "d"], target.Calls);
            Assert.NotEmpty(target.Foreseen);
            Assert.All(target.Foreseen, shown => Assert.Equal(target.Calls[shown.Place], shown.Name));
        }
    }

    [Theory]
    [InlineData(0, "", true)]
    [InlineData(1, Ping, true)]
    [InlineData(2, Ping, false)]
    public void A_command_that_waits_is_never_confirmed_and_runs_once_unless_its_unit_has_begun(int index, string confirmed, bool goesOn)
    {
        const string All = Ping + Multi + Incr + Incr + Exec + Set;
        var target = new Target { WaitsAt = index };
        var applier = new StreamApplier(target);
        applier.Receive(Encoding.ASCII.GetBytes(All));
        applier.Resume();
        Assert.Equal((confirmed, goesOn), (Encoding.ASCII.GetString([.. target.Bytes]), applier.Fault.Length == 0));
        target.WaitsAt = -1;
        applier.Resume();
        Assert.Equal(goesOn ? (All, 4) : (confirmed, index), (Encoding.ASCII.GetString([.. target.Bytes]), target.Calls.Count));
    }

    private sealed class Target : IStreamTarget
    {
        /// <summary>The commands that it was shown, each with the place that it should have among the calls.</summary>
        public List<(int Place, string Name)> Foreseen { get; } = [];

        public void Foresee(RequestParser commands, ReadOnlySpan<byte> bytes)
        {
            for (int i = 0; i < commands.Count; i++)
                Foreseen.Add((Calls.Count + i, Encoding.ASCII.GetString(commands.Request(i, bytes)[0])));
        }

        public int Transactions { get; private set; }

        public void BeginTransaction() => Transactions++;

        public List<string> Calls { get; } = [];

        public List<byte> Bytes { get; } = [];

        public int Units { get; private set; }

        public int StopAfter { get; set; }

        public bool MayApply { get; set; } = true;

        public int WaitsAt { get; set; } = -1;

        public ApplyOutcome Apply(in Arguments call, int size)
        {
            if (Calls.Count == WaitsAt) return ApplyOutcome.Waits;
            var words = new string[call.Count];
            for (int i = 0; i < words.Length; i++) words[i] = Encoding.ASCII.GetString(call[i]);
            Calls.Add(string.Join(' ', words));
            if (StopAfter > 0 && Calls.Count >= StopAfter) MayApply = false;
            return ApplyOutcome.Applied;
        }

        public void Applied(ReadOnlySpan<byte> unit)
        {
            Units++;
            Bytes.AddRange(unit);
        }
    }
}
