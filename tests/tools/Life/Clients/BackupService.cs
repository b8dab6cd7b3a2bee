using System.Threading;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>The continuous backup of the source, under a service manager that always starts it with the same command line.</summary>
internal sealed class BackupService(HandRunLife life)
{
    private readonly Lock _lock = new();
    private ITool? _tool;
    private string _command = "";
    private int _folders, _toldLength;

    public string Folder => $"{life.World.Folder}/history-{_folders}";

    /// <summary>When it has got its directory.</summary>
    public Episode? BeganIn { get; private set; }

    public bool IsRunning => _tool is { ExitCode: null };

    /// <summary>What its last run has printed.</summary>
    public string Output => _tool?.Output ?? "";

    /// <summary>Ends the service, and sets one up with a new directory.</summary>
    public void BeginAnew(string options = "")
    {
        Stop(isKill: false);
        (_folders, BeganIn) = (_folders + 1, life.Episode);
        _command = $"--cluster backup {life.Source.Any} {Folder} --cluster-continuous "
            + $"--cluster-snapshot-every {life.Dice.Of("10s", "30s", "24h")}{options}";
        Stop(isKill: true);
        Start();
    }

    public bool HasId(string id) => Files.Exists($"{Folder}/history.txt") && Files.ReadAllText($"{Folder}/history.txt").Contains(id);

    public void Start()
    {
        lock (_lock)
        {
            TellOutput();
            if (IsRunning || _command.Length == 0) return;
            life.Tell($"$ {_command} &");
            (_tool, _toldLength) = (life.World.StartTool([.. life.Operator.Login("backup"), .. _command.Split(' ')], ""), 0);
        }
    }

    public void Stop(bool isKill)
    {
        if (_tool is not { ExitCode: null } tool) return;
        if (isKill) tool.Kill();
        else tool.Terminate();
        ClusterLife.Require(tool.WaitForExit(90_000), Rule.NoDeadEnd, $"the backup does not end at SIGTERM\n{tool.Output}");
    }

    public void TellOutput()
    {
        lock (_lock)
        {
            string output = Output;
            if (output.Length > _toldLength) life.Tell($"The backup has printed:\n{output[_toldLength..]}");
            _toldLength = output.Length;
        }
    }
}
