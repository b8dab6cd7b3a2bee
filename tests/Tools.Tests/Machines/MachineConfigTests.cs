using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Machines;
using Hexad.Options;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>The configuration files of one machine on a simulated disk. Each test begins with those that release 0.6.0 wrote.</summary>
public sealed class MachineConfigTests
{
    private const string Root = "/machine", Common = "common.conf", Node = "node-1/node.conf", Settings = "machine.conf";
    private const string OldCommon = """
        # The options of all nodes of this machine. After a change, run "hexad service restart".
        # The cluster itself stores the users and most options: change those with ACL SETUSER and CONFIG SET.
        bind 10.0.0.1
        logfile node.log
        supervised auto
        hide-secrets-from-config-get yes

        port 0
        tls-cluster yes
        tls-replication yes
        tls-auth-clients no
        standby-tls yes
        tls-cert-file "/machine/machine.pem"
        tls-key-file "/machine/machine.pem"
        tls-ca-cert-file "/machine/ca.crt"
        tls-auto-reload-interval 60

        cluster-enabled yes
        cluster-databases 16
        cluster-node-timeout 5000
        cluster-require-full-coverage no
        cluster-allow-replica-migration no
        cluster-machine 10.0.0.1
        cluster-announce-ip 10.0.0.1
        availability-zone ""

        appendonly yes
        appendfsync always
        save ""
        maxmemory 67108864

        primary-port 6379
        primary-port-shared yes
        maxmemory-policy noeviction
        primary-port-unknown-outcome close
        redelivery-window 10000

        """;

    private static MachineDirectory Machine => new(Root);

    private static NodeConfiguration First => new ConfigCheck(Machine).Nodes[0];

    [Fact]
    public void Files_without_edits_keep_no_option_of_the_release_even_after_a_rewrite() => Play(static () =>
    {
        Rewrite();
        Start();
        Rewrite();
        Assert.Empty(First.Values);
        Edit(Settings, "zone ", "zone west");
        Assert.Contains("changes zone from '' to 'west'", Start());
        Assert.Equal("west", Stored().AvailabilityZone);
    });

    [Theory]
    [InlineData(Common, "logfile node.log", "LogFile 'other.log'", "logfile")]
    [InlineData(Common, "logfile node.log\n", "", "logfile")]
    [InlineData(Common, "hide-secrets", "# hide-secrets", "hide-secrets-from-config-get")]
    [InlineData(Common, "save \"\"\n", "", "save")]
    [InlineData(Common, "save \"\"\n", "save \"\"\nsave 900 1\n", "save")]
    [InlineData(Common, "port 0", "port 0\r\nio-threads 2", "io-threads")]
    [InlineData(Common, "port 0", "port 0\nappendonly no", "appendonly")]
    [InlineData(Common, "port 0", "port 0\ninclude /other/*.conf", "appendonly")]
    [InlineData(Node, "metrics-port 9121\n", "", "metrics-port")]
    [InlineData(Node, "unixsocket node.sock\n", "", "unixsocket")]
    [InlineData(Node, "node.sock\n", "node.sock\nreplica-priority 7", "replica-priority")]
    [InlineData(Node, "dir /machine", "dir /other", "dir")]
    public void An_edit_survives_the_migration_and_later_starts(string file, string written, string edited, string option) => Play(() =>
    {
        Files.CreateFolder("/other/node-1");
        Files.WriteAllText("/other/node-1/nodes.conf", "");
        Files.WriteAllText("/other/mine.conf", "appendonly no");
        Edit(file, written, edited);
        string before = Stored().GetText(NodeOptions.Find(option)!);
        Start();
        Start();
        Assert.Equal(before, Stored().GetText(NodeOptions.Find(option)!));
        Assert.Equal([option], First.Values.Keys);
    });

    [Fact]
    public void A_migration_that_ends_after_any_file_is_finished_by_the_next_start()
    {
        for (int count = 0; count <= 6; count++)
        {
            Play(() =>
            {
                Edit(Common, "logfile node.log", "# Two threads.\nio-threads 2");
                Edit(Node, "metrics-port 9121\n", "");
                string[] oldFiles = [Machine.CommonConfigFile, Machine.PathOf(Node), Machine.PathOf("node-2/node.conf")];
                string[] oldTexts = Array.ConvertAll(oldFiles, Files.ReadAllText);
                MachineMigration.Run(Machine, onlyNode: null);
                OrderedDictionary<string, string> texts = new ConfigLayout(Machine).Texts;
                foreach ((string file, string text) in oldFiles.Zip(oldTexts)) Files.WriteAllText(file, text);
                foreach (string file in oldFiles.Union(texts.Keys).Take(count)) Files.WriteAllText(file, texts[file]);
                Start();
                Assert.All(texts, static it => Assert.Equal(it.Value, Files.ReadAllText(it.Key)));
                Assert.Contains("# Two threads.", Files.ReadAllText(Machine.CommonConfigFile));
            });
        }
    }

    [Fact]
    public void A_file_that_is_cut_off_is_migrated_only_when_it_has_been_restored() => Play(static () =>
    {
        Files.WriteAllText(Machine.CommonConfigFile, "");
        Assert.Contains("cluster-enabled yes", Assert.Throws<MachineException>(Start).Message);
        Files.WriteAllText(Machine.CommonConfigFile, OldCommon);
        Start();
        Assert.Empty(new ConfigCheck(Machine).Nodes[0].Values.Keys);
    });

    [Fact]
    public void A_node_that_has_missed_the_migration_keeps_its_file_for_its_own_start() => Play(static () =>
    {
        MachineMigration.Run(Machine, onlyNode: 0);
        new NodeConfigs(Machine).Write();
        ConfigStart.PrepareNode(Machine, 1);
        Assert.DoesNotContain("tls-port", Files.ReadAllText(Machine.PathOf("node-2/node.conf")));
    });

    [Fact]
    public void A_node_whose_disk_is_mounted_late_is_migrated_when_it_starts() => Play(static () =>
    {
        Edit("node-2/node.conf", "node.sock\n", "node.sock\nreplica-priority 7\n");
        Files.MoveFolder(Machine.NodeFolder(1), "/unmounted");
        Files.CreateLink(Machine.NodeFolder(1), "/late");
        Assert.True(MachineMigration.IsDue(Machine));
        Start();
        Assert.False(MachineMigration.IsDue(Machine));
        Files.Delete(Machine.NodeFolder(1));
        Files.MoveFolder("/unmounted", Machine.NodeFolder(1));
        ConfigStart.PrepareNode(Machine, 1);
        Assert.Equal(["replica-priority"], new ConfigCheck(Machine).Nodes[1].Values.Keys);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void All_lines_follow_a_new_address(bool isMigrated) => Play(() =>
    {
        Edit(Common, "bind 10.0.0.1", "bind 10.0.0.1 127.0.0.1");
        if (isMigrated) Start();
        Edit(Settings, "10.0.0.1", "10.0.0.2");
        Start();
        Assert.Equal(["10.0.0.2", "127.0.0.1"], Stored().Bind.Addresses);
        Assert.Equal(["bind"], First.Values.Keys);
    });

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public void Files_from_Windows_are_read_and_left_as_they_are(string encoding) => Play(() =>
    {
        Start();
        byte[] Saved(string text) => Encoding.GetEncoding(encoding).GetBytes("\uFEFF" + text.ReplaceLineEndings("\r\n"));
        Files.WriteAllBytes(Machine.SettingsFile, Saved(Machine.Settings.Format().Replace("zone ", "Zone \"west\"")));
        Files.WriteAllBytes(Machine.CommonConfigFile, Saved("io-threads 2\n"));
        Start();
        Assert.Equal(("west", "2", true), (Stored().AvailabilityZone, First.ValueOf("io-threads"), Stored().AppendOnly));
        Assert.Equal(Saved("io-threads 2\n"), Files.ReadAllBytes(Machine.CommonConfigFile));
    });

    [Theory]
    [InlineData(Common)]
    [InlineData(Node)]
    [InlineData(Settings)]
    public void The_check_before_a_restart_names_a_file_that_would_be_misread(string name) => Play(() =>
    {
        Start();
        string file = Machine.PathOf(name), text = Files.ReadAllText(file);
        foreach ((byte[] saved, string cause) in ((byte[], string)[])
        [
            (Encoding.BigEndianUnicode.GetBytes(text), "has zero bytes"), (Encoding.UTF8.GetBytes(text + "\u001a"), "ends with Ctrl-Z"),
            (Encoding.UTF8.GetBytes(text + "\uFEFF# more\n"), "has a byte order mark"),
        ])
        {
            Files.WriteAllBytes(file, saved);
            Assert.Contains($"{file} {cause}", Assert.Single(new ConfigCheck(Machine).Faults));
        }
    });

    [Theory]
    [InlineData(Common, "io-thread 2", "io-threads")]
    [InlineData(Common, "io-threads 2 # more", "line of their own")]
    [InlineData(Common, "include /nowhere.conf", "can't open")]
    [InlineData(Common, "rename-command NOSUCH x", "No such command")]
    [InlineData(Common, "user default on nopass", "ACL SETUSER")]
    [InlineData(Common, "cluster-enabled no", "cluster-enabled yes")]
    [InlineData(Common, "bind 127.0.0.1", "with 10.0.0.1")]
    [InlineData(Common, "port 7000", "two nodes")]
    [InlineData(Common, "logfile /nowhere/log", "cannot be opened")]
    [InlineData(Node, "dir /nowhere", "no directory")]
    [InlineData(Node, "dir /machine/node-2", "two nodes")]
    [InlineData(Node, "dir /machine", "write: dir /machine/node-1")]
    [InlineData(Settings, "nodes 3", "write: nodes 2")]
    [InlineData(Settings, "node-memory 2gb", "without a unit")]
    public void A_bad_line_is_refused_with_its_place_and_the_way_on(string file, string line, string advice) => Play(() =>
    {
        Start();
        string[] lines = [.. Files.ReadAllLines(Machine.PathOf(file)), line];
        Files.WriteAllLines(Machine.PathOf(file), lines);
        string refusal = Assert.Throws<MachineException>(Start).Message;
        Assert.StartsWith($"{Root}/{file}, line {lines.Length}: ", refusal);
        Assert.Contains(advice, refusal);
        Assert.Equal(2, Machine.Settings.NodeCount);
        Files.WriteAllLines(Machine.PathOf(file), lines[..^1]);
        Assert.Empty(Start());
    });

    [Fact]
    public void A_machine_of_create_starts_after_an_earlier_release_has_dropped_its_line() => Play(static () =>
    {
        const string Line = "starts-alone yes\n";
        Files.WriteAllText(Machine.SettingsFile, Files.ReadAllText(Machine.SettingsFile) + Line);
        Start();
        GeneratedFile.Write(Machine.AcceptedSettingsFile, GeneratedFile.Read(Machine.AcceptedSettingsFile)!.Replace(Line, ""));
        Start();
        Assert.True(Machine.AcceptedSettings!.StartsAlone);

        Edit(Settings, Line, "");
        Assert.Contains("write: starts-alone yes", Assert.Throws<MachineException>(Start).Message);
        Files.WriteAllText(Machine.SettingsFile, Files.ReadAllText(Machine.SettingsFile) + Line + "divided yes\n");
        Assert.Contains("remove the line", Assert.Throws<MachineException>(Start).Message);
        Edit(Settings, "divided yes\n", "");
        Start();
    });

    [Fact]
    public void A_node_does_not_start_from_an_outdated_copy_of_its_directory() => Play(static () =>
    {
        Start();
        Files.CreateFolder("/other");
        Files.WriteAllText("/other/nodes.conf", "");
        Files.WriteAllText("/other/nodes.conf.life", "earlier");
        Files.WriteAllText($"{Root}/node-1/nodes.conf.life", "later");
        Files.WriteAllLines(Machine.PathOf(Node), [.. Files.ReadAllLines(Machine.PathOf(Node)), "dir /other"]);
        Assert.Contains("differs from those in use", Assert.Throws<MachineException>(Start).Message);
        Files.WriteAllText("/other/nodes.conf.life", "later");
        Assert.Contains("dir '/other'", Start());
    });

    [Fact]
    public void A_link_to_an_absent_disk_keeps_only_its_node_from_starting() => Play(static () =>
    {
        Files.DeleteFolder(Machine.NodeFolder(1), recursive: true);
        Files.CreateLink(Machine.NodeFolder(1), "/late/node-2");
        Start();
        Assert.Contains("Mount its disk", Assert.Throws<MachineException>(static () => ConfigStart.PrepareNode(Machine, 1)).Message);
    });

    [Fact]
    [Trait("length", "long")]
    public void A_flipped_bit_changes_no_option_without_a_word() => Play(static () =>
    {
        Start();
        string[] before = OwnOptions(First.Options);
        foreach (string name in (string[])[Settings, "machine.accepted", Common, Node, "node-1/release.conf", "node-1/options.accepted"])
        {
            byte[] sound = Files.ReadAllBytes(Machine.PathOf(name));
            for (int bit = 0; bit < 8 * sound.Length; bit += name is Settings or Node ? 1 : 7)
            {
                byte[] damaged = [.. sound];
                damaged[bit / 8] ^= (byte)(1 << (bit % 8));
                Files.WriteAllBytes(Machine.PathOf(name), damaged);
                var check = new ConfigCheck(Machine);
                string[] said = [.. check.Faults.Count > 0 ? check.Faults : ConfigStart.Changes(check)];
                if (said.Length == 0) Assert.Equal(before, OwnOptions(check.Nodes[0].Options));
                Assert.All(said, text => Assert.Contains(name, text));
            }

            Files.WriteAllBytes(Machine.PathOf(name), sound);
        }
    });

    private static string[] OwnOptions(NodeOptions options) =>
        [.. NodeOptions.Rows.ToArray().Where(static row => !row.CanBeShared).Select(options.GetText)];

    private static void Play(Action story) => SimulatedMachines.Play(_ =>
    {
        Files.CreateFolder(Machine.SecretsFolder);
        foreach (string name in (string[])[MachineSecrets.Password, MachineSecrets.NodePassword, MachineSecrets.BusSecret])
            Machine.WriteSecret(name, "a-secret-for-this-test");
        var settings = new MachineSettings { Cluster = "shop", Address = "10.0.0.1", NodeCount = 2, NodeMemoryBytes = 64 << 20 };
        Files.WriteAllText(Machine.SettingsFile, settings.Format());
        Files.WriteAllText(Machine.CommonConfigFile, OldCommon);
        for (int index = 0; index < settings.NodeCount; index++)
        {
            string folder = Files.CreateFolder(Machine.NodeFolder(index));
            Files.WriteAllText($"{folder}/nodes.conf", "");
            Files.WriteAllText($"{folder}/node.conf",
                $"include {Root}/{Common}\ndir {folder}\ntls-port {6380 + index}\nmetrics-port {9121 + index}\nunixsocket node.sock\n");
        }

        story();
    });

    private static string Start()
    {
        List<string> log = [];
        ConfigStart.Prepare(Machine, log.Add);
        ConfigStart.PrepareNode(Machine, 0);
        return string.Join('\n', log);
    }

    private static void Edit(string file, string written, string edited) =>
        Files.WriteAllText(Machine.PathOf(file), Files.ReadAllText(Machine.PathOf(file)).Replace(written, edited));

    private static void Rewrite() =>
        Files.WriteAllText(Machine.PathOf(Node), ConfigRewriter.Rewrite(Files.ReadAllText(Machine.PathOf(Node)), Stored(), null));

    /// <summary>What the first node gets from the files as they are on the disk.</summary>
    private static NodeOptions Stored()
    {
        var loader = ConfigLoader.Load(new ConfigSources { Path = Machine.PathOf(Node), Read = ConfigText.ReadIncluded });
        Assert.Null(loader.Error);
        return loader.Options;
    }
}
