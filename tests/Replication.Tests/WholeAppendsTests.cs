using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Wire.Resp;
using Xunit;

namespace Hexad.Replication.Tests;

public sealed class WholeAppendsTests
{
    private const string Incr = "*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n";
    private const string Transaction = "*1\r\n$5\r\nMULTI\r\n" + Incr + Incr + "*1\r\n$4\r\nEXEC\r\n";
    private const string First = Incr + "#REPL:1:0\r\n", Second = "#SYNCED:9\r\n" + Transaction + Incr + "#REPL:2:0\r\n";

    [Fact]
    public void Wherever_the_file_ends_only_whole_appends_are_applied()
    {
        byte[] file = Encoding.ASCII.GetBytes(First + Second);
        for (int length = 0; length <= file.Length; length++)
        {
            var target = new Target();
            var reader = new WholeAppends(target) { Holds = true };
            for (int i = 0; i < length; i++) reader.Receive(file.AsSpan(i, 1));
            (int commands, int end) = length == file.Length ? (4, length) : length >= First.Length ? (1, First.Length) : (0, 0);
            Assert.Equal((commands, end, ""), (target.Commands, length - (int)(reader.Pending + reader.HeldBytes), reader.Fault));
            Assert.Equal(file[..end], target.Bytes);
        }
    }

    [Fact]
    public void The_note_of_a_cut_releases_what_is_before_it()
    {
        var target = new Target();
        new WholeAppends(target) { Holds = true }.Receive([.. Encoding.ASCII.GetBytes(First + Incr), .. MemberNote.Cut]);
        Assert.Equal(2, target.Commands);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_command_that_fails_ends_the_file_at_its_unit(bool holds)
    {
        var target = new Target { FailsAt = 4 };
        var reader = new WholeAppends(target) { Holds = holds };
        reader.Receive(Encoding.ASCII.GetBytes(First + Second + First));
        Assert.Equal((4, "failed", false), (target.Commands, reader.Fault, reader.IsDamaged));
        Assert.Equal((First + Second + First).Length - target.Bytes.Count, reader.Pending + reader.HeldBytes);
    }

    private sealed class Target : IStreamTarget
    {
        public int FailsAt { get; init; }

        public int Commands { get; private set; }

        public List<byte> Bytes { get; } = [];

        public bool MayApply => true;

        public ApplyOutcome Apply(in Arguments call, int size) => ApplyOutcome.Of(++Commands == FailsAt ? "failed" : null);

        public void BeginTransaction()
        {
        }

        public void Applied(ReadOnlySpan<byte> unit) => Bytes.AddRange(unit);
    }
}
