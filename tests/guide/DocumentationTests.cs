using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using System.Threading.Tasks;
using Hexad.Processes;
using StackExchange.Redis;
using Xunit;

namespace Hexad.Guide;

/// <summary>Runs all commands and code samples of the pages for new users.</summary>
public sealed partial class DocumentationTests : PageScene
{
    [Theory]
    [InlineData("docs/start/modes.md")]
    [InlineData("docs/applications/one-server.md")]
    [InlineData("docs/applications/search-cluster.md")]
    [InlineData("docs/applications/json.md")]
    [InlineData("docs/applications/sketches.md")]
    [InlineData("docs/operations/durability.md")]
    [InlineData("docs/applications/key-groups.md")]
    [InlineData("docs/applications/changes.md")]
    [InlineData("docs/operations/point-in-time.md")]
    [InlineData("docs/operations/single-shard.md")]
    [InlineData("docs/start/migrate.md")]
    [InlineData("docs/operations/monitoring.md")]
    [InlineData("docs/operations/dashboard.md")]
    [InlineData("docs/operations/persistence.md")]
    [InlineData("docs/applications/caching.md", "invalidate")]
    [InlineData("docs/applications/aggregation.md")]
    [InlineData("docs/applications/scripts.md")]
    [InlineData("docs/applications/search.md")]
    [InlineData("docs/applications/vector-sets.md")]
    [InlineData("docs/applications/vector-search.md")]
    [InlineData("docs/applications/time-series.md")]
    [InlineData("docs/operations/security.md", "NOPERM No permissions to access a key",
        "User report has no permissions to run the 'set' command", "over TLS", "shop")]
    public void The_commands_of_the_page_work(string page, params string[] expected)
    {
        Assert.SkipUnless(page != "docs/operations/security.md" || Shell.Run("/bin/sh", ["-c", "command -v openssl"]).Code == 0,
            "There is no openssl here (Debian: apt-get install openssl)");
        string output = Run(Commands(Read(page)));
        Assert.All(expected, text => Assert.Contains($"\n{text}\n", output, StringComparison.Ordinal));
    }

    /// <summary>It follows the demo's hints, too. The node that they kill must have the key, or reading it proves nothing.</summary>
    [Fact, Trait("stage", "smoke")]
    public void The_demo_kills_the_primary_of_a_key_and_the_key_survives()
    {
        string[] blocks = Commands(Read("README.md"));
        Run($"{{\n{blocks[0]}}} > printed", blocks[1], """
            hint() { sed -n "s/^$1: *//p" printed | grep .; }
            write=$(hint 'Write a key'); kill=$(hint 'Kill its primary'); read=$(hint 'Read the key')
            out/hexad cli -h 127.0.0.1 -p 6379 get alice # prints 100
            out/hexad cli -h 127.0.0.1 -p 6379 get bob | grep MOVED
            $write # prints OK
            out/hexad cli -h 127.0.0.1 -p 6379 get hello # prints world
            test "${kill##* }" = "$(out/hexad cli -h 127.0.0.1 -p 6379 info server | sed -n 's/^process_id:\([0-9]*\).*/\1/p')"
            $kill
            while out/hexad cli -e -h 127.0.0.1 -p 6379 ping; do sleep 0.01; done
            """, string.Join('\n', blocks[2..]), "$read # prints world");
    }

    [Fact]
    public void A_cluster_by_hand_is_durable_without_a_warning()
    {
        string output = Run(Commands(Read("docs/start/cluster.md")));
        Assert.Contains("3 durable shards serve", output, StringComparison.Ordinal);
        Assert.DoesNotContain("[WARNING]", output, StringComparison.Ordinal);
    }

    [Fact]
    public void An_operator_loses_no_writes() => Operate(static block => block);

    [Fact, Trait("length", "long")]
    public void An_operator_of_asynchronous_shards_loses_no_writes_that_a_replica_has() =>
        Operate(static block => block.Replace(" --cluster-durable", "", StringComparison.Ordinal));

    /// <summary>
    /// A client writes from the first section on. The backup must have every write that a replica has confirmed before it, and the cluster
    /// all of them in the end.
    /// </summary>
    private void Operate(Func<string, string> adapt)
    {
        IEnumerable<string> commands = Sections("docs/operations/operations.md").SelectMany(static IEnumerable<string> (section) =>
            Heading(section) switch
            {
                "The example cluster" => [.. Commands(section), Writer],
                "Restore a backup into another number of shards" => ["cp acknowledged before", .. Commands(section), "verify before 11"],
                "Downgrade" => [], // DowngradePageTests plays it.
                "Stop all nodes" => ["touch stop; wait $writer || :", "verify acknowledged 2", .. Commands(section)],
                _ => Commands(section),
            });
        string output = Run(commands.Select(adapt));
        Assert.Equal(2, output.Split("\n+ diff read ").Length - 1);
    }

    // Writes until there is a file "stop". A write counts when a replica has it, too.
    private const string Writer = """
        write() {
          i=0
          while [ ! -e stop ]; do
            i=$((i + 1))
            until for machine in 2 3 4 5; do
              replies=$(printf 'set w:%s %s\nwait 1 1000\n' $i $i | redis-cli -c -h 127.0.0.$machine | grep -c -e '^OK$' -e '^[1-9]')
              [ "$replies" = 2 ] && break
              [ -e stop ] && return
            done; do :; done
            echo $i >> acknowledged
          done
        }
        verify() {  # verify FILE MACHINE: whether the writes in a file are in the cluster of a machine
          test -s $1
          sed 's/.*/get w:&/' $1 | redis-cli -c -h 127.0.0.$2 | grep -v '^->' > read
          diff read $1 > lost || { head lost; return 1; }
        }
        set +x
        write > /dev/null 2>&1 &
        writer=$!
        until [ -s acknowledged ]; do sleep 0.1; done
        set -x
        """;

    [Fact]
    public async Task The_sample_in_CSharp_works_as_it_is_printed()
    {
        string source = File.ReadAllText(SourceTree.PathTo("tests/guide/DocumentationTests.cs"));
        string sample = SampleText().Match(source).Groups[1].Value.Replace("\n            ", "\n", StringComparison.Ordinal)
            .Replace("(node)", "(\"127.0.0.1:6379\")", StringComparison.Ordinal);
        sample = "using StackExchange.Redis;\n\n" + sample.Trim();
        Assert.Equal([sample], Blocks(Read("docs/applications/clients.md")).Where(b => b.Language == "csharp").Select(b => b.Text.Trim()));

        int port = FreePorts.Take(3);
        string cluster = Path.Combine(Folder, "cluster");
        Outcome up = Shell.Run(SourceTree.Hexad, ["up", "--detach", "--dir", cluster, "--port", $"{port}"]);
        try
        {
            Assert.True(up.Code == 0, up.ToString());
            string node = $"127.0.0.1:{port}";
            // The sample begins
            ConfigurationOptions options = ConfigurationOptions.Parse(node);
            options.BacklogPolicy = BacklogPolicy.FailFast;
            options.ReconnectRetryPolicy = new LinearRetry(100);
            await using ConnectionMultiplexer redis = await ConnectionMultiplexer.ConnectAsync(options);
            IDatabase db = redis.GetDatabase();
            await db.StringSetAsync("hello", "world");
            // The sample ends
            Assert.Equal("world", await db.StringGetAsync("hello"));
        }
        finally
        {
            Shell.Run(SourceTree.Hexad, ["down", "--dir", cluster]);
        }
    }

    [Theory, Trait("stage", "smoke")]
    [InlineData("README.md")]
    [InlineData("CONTRIBUTING.md")]
    [InlineData("docs/start/cluster.md")]
    [InlineData("docs/start/migrate.md")]
    [InlineData("docs/operations/operations.md")]
    [InlineData("docs/operations/persistence.md")]
    [InlineData("docs/operations/security.md")]
    [InlineData("docs/applications/caching.md")]
    [InlineData("docs/reference/configuration.md")]
    [InlineData("docs/start/embedding.md")]
    [InlineData("docs/operations/monitoring.md")]
    [InlineData("docs/start/packages.md")]
    [InlineData("docs/operations/recovery.md")]
    [InlineData("docs/internals/testing.md")]
    public void What_a_sentence_names_exists(string page)
    {
        string text = Read(page);
        Assert.Equal([], Blocks(text).Select(b => b.Language).Where(l => l is not ("sh" or "csharp" or "text")));
        foreach (Match inline in Inline().Matches(text))
        {
            string[] words = inline.Groups[1].Value.Split(' ');
            if (words[0] == "make" && words.Length > 1)
                Assert.True(Shell.Run("sh", ["-c", $"make -n -C \"$0\" {string.Join(' ', words[1..])}", SourceTree.Root]).Code == 0,
                    inline.Value);
            if (words[0].StartsWith("scripts/", StringComparison.Ordinal))
                Assert.True(File.Exists(SourceTree.PathTo(words[0])), inline.Value);
            if (Array.IndexOf(words, "--project") is > 0 and var at)
                Assert.True(Directory.Exists(SourceTree.PathTo(words[at + 1])), inline.Value);
        }
    }

    [GeneratedRegex(@"(?<!`)`([^`\n]+)`(?!`)")]
    private static partial Regex Inline();

    [GeneratedRegex(@"// The sample begins\n(.*?)// The sample ends", RegexOptions.Singleline)]
    private static partial Regex SampleText();
}
