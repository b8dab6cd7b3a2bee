using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Xunit;

namespace Hexad.Replication.Tests;

public sealed class LoggedStreamTests
{
    private static readonly ReplicationId First = new(new SeededRandom(1).Id()), Second = new(new SeededRandom(2).Id());
    private static readonly ReplicationOffset Start = new(1000);
    private static readonly string Set = Command("SET", "k", "v"), Ping = Command("ping");

    [Fact]
    public void Any_stream_is_restored_byte_for_byte()
    {
        var random = new Random(1);
        for (int run = 0; run < 100; run++)
        {
            using var stream = new Backlog(Start, 1 << 30);
            using LoggedStream logged = Started(1 << 30);
            for (int append = 0; append < 30; append++)
            {
                ReplicationOffset from = stream.End;
                var file = new List<string>();
                for (int i = random.Next(12); i > 0; i--) AddAny(random, file, stream);
                var notes = new StreamNotes();
                Assert.True(notes.TryCompare(Bytes(string.Concat(file)), stream, from));
                string[] lines = [.. Encoding.Latin1.GetString(notes.Differences).Split("\r\n").SkipLast(1)];
                Assert.All(lines, static line => Assert.InRange(line.Length, 1, 1000));
                foreach (string unit in file.Concat(lines.Select(static line => line + "\r\n"))) logged.Read(Bytes(unit));
                logged.Reach(First, stream.End, namesId: false);
            }

            using Backlog restored = logged.Take(First, stream.End)!.Value.Backlog;
            Assert.Equal(TextOf(stream), TextOf(restored));
        }
    }

    [Fact]
    public void An_append_that_equals_the_stream_needs_no_annotation()
    {
        using var stream = new Backlog(Start, 1 << 20);
        stream.Append(Bytes(Set + Set));
        var notes = new StreamNotes();
        Assert.True(notes.TryCompare(Bytes($"{Set}#TS:1\r\n{Set}"), stream, Start));
        Assert.True(notes.Differences.IsEmpty);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Too_many_bytes_that_only_the_stream_has_are_not_described(bool areFirst)
    {
        using var stream = new Backlog(Start, 1 << 20);
        string pings = string.Concat(Enumerable.Repeat(Ping, StreamNotes.MaxExtraBytes / Ping.Length + 1));
        stream.Append(Bytes(areFirst ? pings + Set : Set + pings));
        Assert.False(new StreamNotes().TryCompare(Bytes(Set), stream, Start));
    }

    [Theory, InlineData("#TS:1", 1), InlineData("#DIFF:99:0:", 0), InlineData("#DIFF:0:0:!", 0)]
    public void The_stream_begins_anew_behind_an_append_that_does_not_add_up(string line, int missingBytes)
    {
        using LoggedStream logged = Started(1 << 20);
        logged.Read(Bytes(Set));
        logged.Read(Bytes(line + "\r\n"));
        ReplicationOffset end = Start + (Set.Length + missingBytes);
        logged.Reach(First, end, namesId: false);
        logged.Read(Bytes(Set));
        logged.Reach(First, end + Set.Length, namesId: false);
        using Backlog restored = logged.Take(First, end + Set.Length)!.Value.Backlog;
        Assert.Equal((false, true), (restored.Keeps(end + -1), restored.Has(end, Bytes(Set))));
    }

    [Fact]
    public void Appends_of_a_writer_that_describes_nothing_are_not_taken_for_the_stream()
    {
        using LoggedStream logged = Started(1 << 20);
        for (int count = 1; count <= 3; count++)
        {
            logged.Read(Bytes(Set));
            logged.Reach(First, Start + (count * Set.Length), namesId: count == 1);
            Assert.Null(logged.Take(First, Start + (count * Set.Length)));
        }
    }

    [Theory, InlineData(true), InlineData(false)]
    public void An_earlier_history_counts_up_to_its_last_place_if_the_next_append_continues_it(bool continues)
    {
        using LoggedStream logged = Started(1 << 20);
        logged.Read(Bytes(Set));
        logged.Read(StreamNotes.Start(continues ? First : Second, Start));
        logged.Reach(Second, Start + Set.Length, namesId: true);
        (Backlog backlog, ReplicationHistory history) = logged.Take(Second, Start + Set.Length)!.Value;
        backlog.Dispose();
        history.Branch(new SeededRandom(3));
        Assert.Equal((continues, false), (history.Contains(First, Start + 1), history.Contains(First, Start + 2)));
    }

    private static LoggedStream Started(long backlogBytes)
    {
        var logged = new LoggedStream(backlogBytes);
        logged.Read(StreamNotes.Start(First, Start));
        logged.Reach(First, Start, namesId: true);
        return logged;
    }

    // Values contain what looks like other commands and like annotations.
    private static void AddAny(Random random, List<string> file, Backlog stream)
    {
        string[] values = ["v", Set, Ping, "\r\n#DIFF:0:0:\r\n", new string('*', random.Next(4000))];
        string[] commands = [Set, Ping, Command("SELECT", "0"), Command("MULTI"), Command("SET", "k", values[random.Next(values.Length)])];
        string command = commands[Math.Min(random.Next(8), commands.Length - 1)];
        int kind = random.Next(8);
        if (kind == 0) file.Add("#TS:1\r\n");
        if (kind != 1) file.Add(command);
        if (kind != 2) stream.Append(Bytes(command));
    }

    private static string Command(params string[] words) =>
        $"*{words.Length}\r\n" + string.Concat(words.Select(static word => $"${word.Length}\r\n{word}\r\n"));

    private static byte[] Bytes(string text) => Encoding.Latin1.GetBytes(text);

    private static string TextOf(Backlog backlog)
    {
        var text = new StringBuilder();
        while (Start + text.Length < backlog.End) text.Append(Encoding.Latin1.GetString(backlog.From(Start + text.Length)));
        return text.ToString();
    }
}
