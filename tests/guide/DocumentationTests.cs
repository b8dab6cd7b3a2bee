using System;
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
    /// <summary>Each of these begins with <c>hexad up</c>, which finds the cluster of the page before, as it does for a reader.</summary>
    private static readonly string[] PagesOfOneCluster =
    [
        "start/modes", "applications/json", "applications/sketches", "applications/search", "applications/aggregation",
        "applications/vector-search", "applications/search-cluster", "applications/vector-sets", "applications/time-series",
        "applications/scripts", "applications/caching", "applications/key-groups", "applications/one-server", "applications/changes",
    ];

    [Fact]
    public void The_pages_work_one_after_the_other_on_one_cluster() => Assert.Contains(
        "\ninvalidate\n", Run(
        [
            .. PagesOfOneCluster.SelectMany(static page => Commands(Read($"docs/{page}.md"))),
            "hexad cli -h 127.1.0.1 --eval transfer.lua account:1 account:2 , 1",
            "hexad cli --cluster doctor 127.0.0.1:6379 | grep 'prefix account:'",
            .. Commands(Section("docs/by-hand/recovery.md", "A continuous backup")),
        ]), StringComparison.Ordinal);

    [Fact]
    public void The_commands_for_a_single_shard_work() => Run(Commands(Section("docs/by-hand/cluster.md", "A single shard")));

    [Fact]
    public void The_commands_of_a_migration_work() => Run(Commands(Read("docs/by-hand/migrate.md")));

    [Fact]
    public void The_reader_of_changes_takes_a_flush_and_a_key_that_is_not_UTF8()
    {
        Assert.SkipUnless(Shell.Run("/bin/sh", ["-c", "/usr/bin/python3 -c 'import redis'"]).Code == 0,
            "There is no redis-py here (Debian: apt-get install python3-redis)");
        File.WriteAllText(Path.Combine(Folder, "reader.py"), """
            import redis, sys
            class index:
                slots, keys, marks = set(), [], []
                clear_slot = slots.add
                def bookmark(): return None
                def update(key, value): index.keys.append(key)
                def save_bookmark(stream, last):
                    if not index.marks: r.set(b"\xff", 1), r.flushall()
                    index.marks.append(last)
                    if len(index.slots) == 16384: print(index.keys[0].hex()), sys.exit()

            """ + Blocks(Read("docs/applications/changes.md")).First().Text);
        Run("hexad up --changes --nodes 3 --replicas 0 --detach", "timeout 120 /usr/bin/python3 reader.py # prints ff");
    }

    /// <summary>It follows the demo's hints, too. The node that they kill must have the key, or reading it proves nothing.</summary>
    [Fact, Trait("stage", "smoke")]
    public void The_demo_kills_the_primary_of_a_key_and_the_key_survives()
    {
        Run("make demo > printed", "out/hexad cli -h 127.1.0.1 mset alice 100 bob 0 # prints OK", """
            hint() { sed -n "s/^$1: *//p" printed | grep .; }
            write=$(hint 'Write a key'); kill=$(hint 'Kill its primary'); read=$(hint 'Read the key')
            out/hexad cli -h 127.0.0.1 -p 6379 get alice # prints 100
            out/hexad cli -h 127.0.0.1 -p 6379 get bob | grep MOVED
            $write # prints OK
            out/hexad cli -h 127.0.0.1 -p 6379 get hello # prints world
            test "${kill##* }" = "$(out/hexad cli -h 127.0.0.1 -p 6379 info server | sed -n 's/^process_id:\([0-9]*\).*/\1/p')"
            $kill
            while out/hexad cli -e -h 127.0.0.1 -p 6379 ping; do sleep 0.01; done
            out/hexad cli -h 127.1.0.1 mget alice bob # prints 100
            $read # prints world
            """);
    }

    [Fact]
    public void The_first_command_of_the_README_starts_machines_that_survive_the_printed_kill() => Run(
        $"{{\n{Commands(Read("README.md"))[0]}}} > printed", Played(Sessions(Read("README.md"))[0]), """
        hint() { sed -n "s/^$1: *//p" printed | grep .; }
        test "$(hint 'Kill the primary')" = 'kill -9 $(cat hexad-trial/1/pid)'
        eval "$(hint 'Use the commands')"
        $(hint 'Connect a client') | grep 26379
        dashboard=$(hint Dashboard)
        curl -s -u "default:$(cat ${dashboard##* })" "${dashboard%%,*}" | grep '<title>Hexad'
        make try > printed
        make try-stop
        make try > printed
        $(hint 'Read the key') # prints 100
        hexad service stop --dir hexad-trial/1 && rm -r hexad-trial/1
        make try > printed
        hexad cli --wait 10 -h 127.0.2.1 get alice # prints 100
        """);

    [Fact, Trait("stage", "smoke")]
    public void The_classic_cluster_of_the_README_promotes_a_replica() => Run(
        $"for name in server cli trib; do ln -s '{SourceTree.Hexad}' bin/redis-$name; done", Played(Sessions(Read("README.md"))[1]),
        "redis-cli -p 7001 cluster nodes | grep ' 10923-16383$' | grep -v :7003");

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
    [InlineData("docs/by-hand/cluster.md")]
    [InlineData("docs/by-hand/migrate.md")]
    [InlineData("docs/by-hand/operations.md")]
    [InlineData("docs/by-hand/recovery.md")]
    [InlineData("docs/operations/security.md")]
    [InlineData("docs/applications/caching.md")]
    [InlineData("docs/reference/configuration.md")]
    [InlineData("docs/start/embedding.md")]
    [InlineData("docs/operations/monitoring.md")]
    [InlineData("docs/start/packages.md")]
    [InlineData("docs/emergencies/recovery.md")]
    [InlineData("docs/design/testing.md")]
    public void What_a_sentence_names_exists(string page)
    {
        string text = Read(page);
        Assert.Equal([], Blocks(text).Select(b => b.Language)
            .Where(l => l is not ("sh" or "console" or "csharp" or "text" or "haproxy")));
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
