using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Text.Json.Nodes;
using Hexad.Processes;
using Xunit;
using YamlDotNet.Core;
using YamlDotNet.Serialization;

namespace Hexad.Guide;

/// <summary>Containers from the files of the image, in namespaces of their own. Each has an address beside loopback.</summary>
public sealed class ContainerImageTests : IDisposable
{
    private const string User = "999:999", Address = "10.45.0.1", OfRedisTag = "HEXAD_PROTECTED_MODE=no";

    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-container-").FullName;
    private readonly List<Process> _containers = [];
    private readonly ImageRoot _image;

    public ContainerImageTests()
    {
        Assert.SkipUnless(Shell.Run("unshare", ["--mount", "--net", "true"]).Code == 0, "Namespaces cannot be made here");
        _image = new ImageRoot(Path.Combine(_folder, "root"));
    }

    public void Dispose()
    {
        foreach (Process container in _containers)
        {
            // A process that changes its user no longer ends with its parent.
            container.Kill(entireProcessTree: true);
            container.WaitForExit();
            container.Dispose();
        }

        Assert.Equal(0, Shell.Run("sh",
            ["-c", "rm -rf --one-file-system \"$0\" || { sleep 2; rm -rf --one-file-system \"$0\"; }", _folder]).Code);
    }

    [Theory]
    [InlineData("", "--save 60 1", "PONG")]
    [InlineData("", "redis-server --save 60 1", "DENIED")]
    [InlineData("", "server", "DENIED")]
    [InlineData(OfRedisTag, "valkey-server --save 60 1", "PONG")]
    [InlineData(OfRedisTag, "sh -c redis-server", "PONG")]
    [InlineData(OfRedisTag, "redis-server --protected-mode yes", "DENIED")]
    public void Only_leading_options_and_the_tag_redis_admit_other_containers(string variable, string command, string reply)
    {
        int container = Start(variable.Length > 0 ? [variable] : [], command.Split(' '));
        AwaitHealth(container, "sh", "-c", "redis-cli ping | grep PONG");
        Assert.Contains(reply, $"{Exec(container, "/usr/local/bin/valkey-cli", "-h", Address, "ping")}");
    }

    [Fact]
    public void It_continues_with_the_files_of_Redis_and_saves_when_it_is_stopped()
    {
        string data = Directory.CreateDirectory(Path.Combine(_folder, "data-0")).FullName;
        Assert.Equal(0, Shell.Run("sh", ["-ec", """
            cd "$0"; redis-server --port 0 --unixsocket s --appendonly yes >/dev/null &
            until redis-cli -s s set old 1; do sleep 0.1; done; redis-cli -s s shutdown; wait
            echo 'appendonly yes' >redis.conf; chown -R 999 .
            """, data]).Code);
        int container = Start([], "redis.conf");
        AwaitHealth(container, "sh", "-c", "redis-cli get old | grep 1");
        Shell.Signal("TERM", container);
        _containers[0].WaitForExit();
        Assert.Equal(0, _containers[0].ExitCode);
    }

    [Theory]
    [InlineData("--version", "Hexad ")]
    [InlineData("-h", "Usage: hexad COMMAND")]
    [InlineData("redis-trib.rb help", "create")]
    [InlineData("create --help", "hexad create")]
    public void Arguments_of_the_released_image_keep_their_meaning(string command, string text) => Assert.Contains(text,
        $"{Shell.Run("unshare", _image.Start(SourceTree.Hexad, "", User, [ImageRoot.Entrypoint, .. command.Split(' ')]))}");

    [Fact]
    public void The_Compose_file_of_one_container_serves_and_that_of_three_continues_with_its_data()
    {
        int first = Up("compose.yaml")[0];
        string password = Exec(first, "cat", "secrets/password").Output.Trim();
        Assert.Equal("OK\n", Exec(first, "redis-cli", "-h", "hexad", "-a", password, "set", "order", "7").Output);
        Assert.DoesNotContain(password, Logs());
        Shell.Signal("TERM", first);
        _containers[0].WaitForExit();

        int[] three = Up("compose.three.yaml");
        Assert.All(three, it => Assert.Equal("7\n", Exec(it, "redis-cli", "-h", "127.0.0.1", "-a", password, "get", "order").Output));
        Assert.Contains("hexad-2", Exec(three[1], "hexad", "status").Output);
    }

    [Fact]
    public void The_Dockerfile_describes_the_image_of_the_packages()
    {
        Assert.SkipUnless(Shell.Run("/bin/sh", ["-c", "command -v umoci"]).Code == 0, "umoci is not installed");
        Assert.Equal(0, Shell.Run("sh", ["-ec", "\"$0\" /bin/true \"$1/image\"; tar -xf \"$1/image\" -C \"$1\"",
            SourceTree.PathTo("scripts/image"), _folder]).Code);
        JsonNode Read(string name) => JsonNode.Parse(File.ReadAllText(Path.Combine(_folder, name)))!;
        JsonNode tagged = Read("manifest.json").AsArray().Single(static it => (string?)it!["RepoTags"]![0] == "hexad:redis")!;
        JsonNode config = Read((string)tagged["Config"]!)["config"]!;
        Assert.Superset(((string[])
        [
            $"USER {config["User"]}", $"WORKDIR {config["WorkingDir"]}", .. config["Env"]!.AsArray().Select(static it => $"ENV {it}"),
            $"ENTRYPOINT {List("Entrypoint")}", $"CMD {List("Cmd")}",
        ]).ToHashSet(), File.ReadLines(SourceTree.PathTo("Dockerfile")).ToHashSet());
        Assert.Equal([ImageRoot.Variables[0], OfRedisTag, "HEXAD_RUN_AS=999:999"], config["Env"]!.AsArray().Select(static it => $"{it}"));

        config = Read((string)Read("manifest.json")[0]!["Config"]!)["config"]!;
        Assert.Equal((User, "[\"run\"]"), ($"{config["User"]}", List("Cmd")));

        string List(string name) => $"[{string.Join(", ", config[name]!.AsArray().Select(static it => $"\"{it}\""))}]";
    }

    // Does what Compose would with the fields of the file.
    private int[] Up(string file)
    {
        using StreamReader text = File.OpenText(SourceTree.PathTo(file));
        dynamic compose = new Deserializer().Deserialize(new MergingParser(new Parser(text)))!;
        File.WriteAllText(Directory.CreateDirectory($"{_image.Folder}/run/secrets") + "/join-key", new string('k', 40));
        (int Process, string[] Check)[] started = [.. ((Dictionary<object, object>)compose["services"]).Values.Select((dynamic service) => (
            Start([.. ((Dictionary<object, object>)service["environment"]).Select(static it => $"{it.Key}={it.Value}")],
                [.. ((List<object>)service["command"]).Cast<string>()]),
            ((List<object>)service["healthcheck"]["test"]).Cast<string>().Skip(1).ToArray()))];
        foreach ((int process, string[] check) in started) AwaitHealth(process, check);
        return [.. started.Select(static it => it.Process)];
    }

    // The nth container that is running has the nth volume and address. The first has the bridge to the others.
    private int Start(string[] variables, params string[] command)
    {
        Process[] running = [.. _containers.Where(static it => !it.HasExited)];
        int number = running.Length;
        File.WriteAllText($"{_image.Folder}/etc/hosts",
            $"127.0.0.1 localhost\n{Address} hexad hexad-0\n10.45.0.2 hexad-1\n10.45.0.3 hexad-2\n");
        // A bridge has a carrier only while one of its ports has.
        string link = number == 0 ? """
            ip link add name eth0 address 02:00:00:00:00:01 type bridge
            ip link add name port up master eth0 type veth peer name plug; ip link set plug up
            """ : $"""
            nsenter --net=/proc/{running[0].Id}/ns/net ip link add name peer{number} up master eth0 type veth peer name eth0 netns 1
            """;
        Process container = Shell.Start("unshare", ["--net", .. _image.Start(SourceTree.Hexad, $"""
            exec >>'{_folder}/log' 2>&1
            {link}
            ip link set lo up; ip address add 10.45.0.{number + 1}/24 dev eth0; ip link set eth0 up
            until ip link show eth0 | grep -q 'state UP'; do sleep 0.05; done
            mkdir -p -m 1777 '{_folder}/data-{number}'; mount --bind '{_folder}/data-{number}' '{_image.Folder}/data'
            """, User, [.. variables, ImageRoot.Entrypoint, .. command])]);
        _containers.Add(container);
        int first = 0;
        Patience.Until(() => (first = ImageRoot.FirstProcessOf(container.Id)) != 0
            && File.Exists($"/proc/{first}/root{ImageRoot.Entrypoint}") && Directory.Exists($"/proc/{first}/root/dotnet"),
            "the container runs", explanation: Logs);
        return first;
    }

    private static Outcome Exec(int container, params string[] command) => ImageRoot.Exec(container, User, command);

    private void AwaitHealth(int container, params string[] check) =>
        Patience.Until(() => Exec(container, check).Code == 0, "the health check passes", 180_000, Logs);

    private string Logs() => File.ReadAllText($"{_folder}/log");
}
