using System;
using System.Diagnostics;
using System.IO;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>The tag redis with the command, variables and volume of a Compose file for another image.</summary>
public sealed class ReplacedImageTests : IDisposable
{
    private const string Root = "0:0", Bitnami = "/bitnami/redis/data", Password = "REDIS_PASSWORD=word";

    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-replaced-").FullName;
    private readonly ImageRoot _image;
    private Process? _container;

    public ReplacedImageTests()
    {
        Assert.SkipUnless(Shell.Run("unshare", ["--mount", "--net", "true"]).Code == 0, "Namespaces cannot be made here");
        _image = new ImageRoot(Path.Combine(_folder, "root"));
    }

    private string Log => File.Exists($"{_folder}/log") ? File.ReadAllText($"{_folder}/log") : "";

    public void Dispose()
    {
        _container?.Kill(entireProcessTree: true);
        _container?.WaitForExit();
        _container?.Dispose();
        Assert.Equal(0, Shell.Run("sh",
            ["-c", "rm -rf --one-file-system \"$0\" || { sleep 2; rm -rf --one-file-system \"$0\"; }", _folder]).Code);
    }

    // Bars separate the variables and the words of the command.
    [Theory]
    [InlineData("/data", 999, 999, "VALKEY_EXTRA_FLAGS=--requirepass word --appendonly yes", "valkey-server")]
    [InlineData("/data", 0, 999, $"{Password}|REDIS_ARGS=--requirepass other\n--appendonly yes", "--requirepass|word")]
    [InlineData("/data", 0, 999, $"{Password}|REDIS_ARGS=--requirepass word --appendonly yes", "redis-server")]
    [InlineData("/data", 0, 0, "", "bash|-c|exec redis-server --appendonly yes --requirepass \"$(cat /secret)\"")]
    [InlineData("/data", 999, 999, "", "sh|-c|getent hosts localhost && exec gosu redis redis-server --appendonly yes --requirepass word")]
    [InlineData("/data", 999, 0, "", "redis-server|/private.conf")]
    [InlineData(Bitnami, 1001, 1001, $"{Password}|REDIS_DISABLE_COMMANDS=FLUSHDB,FLUSHALL", "redis-server")]
    [InlineData(Bitnami, 1001, 1001, "REDIS_PASSWORD_FILE=/secret", "/opt/bitnami/scripts/redis/run.sh|--maxmemory|100mb")]
    [InlineData("/data", 0, 1001, $"{Password}|ALLOW_EMPTY_PASSWORD=no|REDIS_DATA_DIR=/data/", "redis-server")]
    [InlineData("/data", 999, 1001, $"{Password}|HEXAD_REPLACES=bitnami|REDIS_DATA_DIR=/data", "redis-server")]
    [InlineData("/data/bitnami", 999, 999, "", "--dir|/data/bitnami|--appendonly|yes|--requirepass|word")]
    [InlineData(Bitnami, 1001, 0, $"{Password}|HEXAD_REPLACES=bitnami", "sh|-c|echo 'dir ./' >/r.conf; exec redis-server /r.conf")]
    [InlineData("/bitnami/valkey/data", 1001, 1001, "VALKEY_PASSWORD=word|ALLOW_EMPTY_PASSWORD=yes", "redis-server")]
    public void It_serves_the_same_keys_behind_the_same_password(string volume, int owner, int user, string variables, string command)
    {
        WriteWithRedis(volume, owner);
        int server = Serve(variables, command);
        Assert.StartsWith("NOAUTH", Ask(server, "get", "old"));
        Assert.Equal(("1", "OK"), (Ask(server, "-a", "word", "get", "old"), Ask(server, "-a", "word", "set", "new", "2")));
        Assert.Equal("OK", Ask(server, "-a", "word", "save"));
        Assert.Contains($"\nUid:\t{user}\t", File.ReadAllText($"/proc/{server}/status"));
        Assert.Equal(variables.Contains("FLUSHDB"), Ask(server, "-a", "word", "flushdb").Contains("unknown command"));
    }

    [Theory]
    [InlineData($"{Password}|HEXAD_REPLACES=redis", "redis-server")]
    [InlineData(Password, "server")]
    [InlineData($"{Password}|REDIS_REPLICATION_MODE=master", "redis-server|--save|60|1")]
    public void A_password_that_the_image_of_Redis_has_ignored_is_named_and_locks_nobody_out(string variables, string command)
    {
        Assert.Equal("PONG", Ask(Serve(variables, command), "ping"));
        Assert.Contains("REDIS_PASSWORD sets no password", Log);
    }

    [Fact]
    public void The_advised_choice_of_Bitnami_takes_any_password_and_shows_it_to_no_process()
    {
        const string Odd = "a \"b\\n' #c";
        int server = Serve($"REDIS_PASSWORD={Odd}|HEXAD_REPLACES=bitnami", "redis-server");
        Assert.Equal("PONG\n", ImageRoot.Exec(server, Root, [$"VALKEYCLI_AUTH={Odd}", "valkey-cli", "ping"]).Output);
        Assert.DoesNotContain("#c", File.ReadAllText($"/proc/{server}/cmdline") + Log);
    }

    [Theory]
    [InlineData(Password, "redis-server", "HEXAD_REPLACES=bitnami")]
    [InlineData("REDIS_AOF_ENABLED=yes|ALLOW_EMPTY_PASSWORD=yes", "redis-server", "REDIS_AOF_ENABLED is set")]
    [InlineData("ALLOW_EMPTY_PASSWORD=yes", "redis-server", "Say which one it replaces")]
    [InlineData("REDIS_EXTRA_FLAGS=--requirepass word", "redis-server", "REDIS_EXTRA_FLAGS is set")]
    [InlineData($"{Password}|REDIS_ARGS=--appendonly yes", "redis-server", "REDIS_PASSWORD is set")]
    [InlineData("", "sh|-c|chmod 777 .; chmod -R go+rX .; exec gosu 1234 redis-server --appendonly yes", "saved in /data/appendonlydir")]
    [InlineData("REDIS_PASSWORD_FILE=/absent|ALLOW_EMPTY_PASSWORD=yes", "/run.sh", "/absent is no readable file")]
    [InlineData("REDIS_PASSWORD=", "/run.sh", "set REDIS_PASSWORD")]
    [InlineData($"{Password}|REDIS_NODES=a b c", "/run.sh", "use 'hexad run'")]
    [InlineData("", "gosu|1234|redis-server", "Nothing can be saved in /data")]
    [InlineData($"{Password}|HEXAD_REPLACES=bitnami", "redis-server", "set REDIS_DATA_DIR=/data")]
    [InlineData("", "sh|-c|mkdir bitnami; mv appendonlydir bitnami; rm -f *.rdb; redis-server --port 6379", "/data/bitnami has data")]
    [InlineData("", "sh|-c|mkdir -p /bitnami/redis/data; mv * /bitnami/redis/data; redis-server --hz 9", "set HEXAD_REPLACES=bitnami")]
    [InlineData("", "run", "has the files of a single server")]
    public void It_stops_with_the_cause_where_data_would_be_open_or_lost(string variables, string command, string cause)
    {
        WriteWithRedis("/data", 999);
        Start(variables, command);
        Assert.True(_container!.WaitForExit(60_000), Log);
        Assert.True(_container.ExitCode == 1 && Log.Contains(cause), Log);
    }

    [Fact]
    public void A_server_that_keeps_nothing_needs_no_directory_to_write_to()
    {
        WriteWithRedis("/data", 999);
        Assert.Equal("PONG", Ask(Serve("", "gosu|1234|redis-server|--save||--appendonly|no"), "ping"));
    }

    [Fact]
    public void A_machine_runs_as_a_user_that_the_image_does_not_know()
    {
        Start("", "gosu|1000650000|hexad|run|--name|localhost|--node-memory|64mb|--dir|/data/machine");
        Patience.Until(() => Log.Contains("Clients connect") || _container!.HasExited, "the machine starts", 60_000, () => Log);
        Outcome status = ImageRoot.Exec(ImageRoot.FirstProcessOf(_container!.Id), "1000650000:0",
            ["HEXAD_DIR=/data/machine", "hexad", "cli", "--wait", "60", "--wait-for", "OK", "set", "key", "1"]);
        Assert.True(status.Output.Trim() == "OK", $"{status}{Log}");
    }

    private static string Ask(int server, params string[] words) =>
        ImageRoot.Exec(server, Root, ["redis-cli", "--no-auth-warning", .. words]).Output.Trim();

    private void WriteWithRedis(string volume, int owner) => Assert.Equal(0, Shell.Run("sh", ["-ec", $"""
        cd "$0"; mkdir -p .{volume}; chmod 755 .{volume}; umask 077
        echo word >secret; printf 'requirepass word\nappendonly yes\n' >private.conf
        cd .{volume}; redis-server --port 0 --unixsocket s --appendonly yes --save '' >/dev/null &
        until redis-cli -s s set old 1; do sleep 0.1; done; redis-cli -s s shutdown; wait; chown -R {owner} .
        """, _image.Folder]).Code);

    private void Start(string variables, string command) => _container = Shell.Start("unshare", ["--net", .. _image.Start(SourceTree.Hexad,
        $"exec >>'{_folder}/log' 2>&1; ip link set lo up; echo 127.0.0.1 localhost >'{_image.Folder}/etc/hosts'", Root,
        [
            "HEXAD_PROTECTED_MODE=no", "HEXAD_RUN_AS=999:999", .. variables.Split('|', StringSplitOptions.RemoveEmptyEntries),
            ImageRoot.Entrypoint, .. command.Split('|'),
        ])]);

    private int Serve(string variables, string command)
    {
        Start(variables, command);
        Patience.Until(() => Log.Contains("Ready to accept") || _container!.HasExited, "the server starts", 60_000, () => Log);
        Assert.False(_container!.HasExited, Log);
        return ImageRoot.FirstProcessOf(_container.Id);
    }
}
