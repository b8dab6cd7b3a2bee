using System;
using Hexad.Core;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Storage;

/// <summary>Reads a file in pieces and feeds them to an <see cref="RdbLoad"/>, never more than a few ahead of it.</summary>
public sealed class FileLoad
{
    private const int PieceBytes = 1 << 18;
    private const long MaxAheadBytes = 4L << 20;
    private readonly NodeState _node;
    private readonly string _path;
    private readonly Action<FileFault, string> _whenUnreadable;
    private long _offset;
    private bool _reading;
    private bool _ended;

    /// <param name="node">The node.</param>
    /// <param name="path">The file.</param>
    /// <param name="whenOver">Told how loading ended: null, or what was wrong with the file.</param>
    /// <param name="whenUnreadable">Told when the file cannot be read at all.</param>
    /// <param name="dropsExpired">See <see cref="RdbLoad.DropsExpired"/>.</param>
    /// <param name="steps">See <see cref="RdbLoad.Steps"/>.</param>
    /// <param name="onlyChecks">See <see cref="RdbLoad.OnlyChecks"/>.</param>
    public FileLoad(NodeState node, ServingModule serving, Functions functions, StorageModule storage, string path,
        Action<string?> whenOver, Action<FileFault, string> whenUnreadable, bool dropsExpired,
        ReloadSteps steps = ReloadSteps.Flush, bool onlyChecks = false)
    {
        _node = node;
        _path = path;
        _whenUnreadable = whenUnreadable;
        Load = new RdbLoad(node, serving, functions, storage, whenOver)
        {
            WhenHungry = ReadOn, DropsExpired = dropsExpired && !node.Options.ImportMode, Steps = steps, OnlyChecks = onlyChecks,
        };
    }

    /// <summary>What it feeds.</summary>
    public RdbLoad Load { get; }

    /// <summary>The file's size, once known.</summary>
    public long TotalBytes { get; private set; }

    /// <summary>Called once, when the file is there and its first piece has been read.</summary>
    public Action? WhenFound { get; init; }

    /// <summary>Begins.</summary>
    public void Start() => ReadOn();

    /// <summary>Its progress, as lines of INFO persistence.</summary>
    public void AddInfo(InfoText text, UnixMs now, long elapsedMs)
    {
        long loaded = Load.LoadedBytes;
        double part = TotalBytes == 0 ? 0 : (double)loaded / TotalBytes;
        text.Line("loading_start_time", (now.Value - elapsedMs) / 1000);
        text.Line("loading_total_bytes", TotalBytes);
        text.Line("loading_rdb_used_mem", Load.Decoder.Facts.UsedMemoryBytes);
        text.Line("loading_loaded_bytes", loaded);
        text.Fraction("loading_loaded_perc", part * 100);
        text.Line("loading_eta_seconds", loaded == 0 ? 1 : (long)(elapsedMs / 1000.0 * (1 - part) / part));
    }

    private void ReadOn()
    {
        if (_reading || _ended || Load.IsOver || Load.WaitingBytes > MaxAheadBytes) return;
        _reading = true;
        _node.Host.Submit(new FileWork
        {
            Worker = Worker.Snapshot,
            Verb = FileVerb.Read,
            Path = _path,
            Offset = _offset,
            MaxBytes = PieceBytes,
            WhenDone = work => Read((FileWork)work),
        });
    }

    private void Read(FileWork work)
    {
        _reading = false;
        if (Load.IsOver) return;
        if (work.Fault != FileFault.None)
        {
            Load.Cancel();
            _whenUnreadable(work.Fault, work.Error);
            return;
        }

        if (_offset == 0) WhenFound?.Invoke();
        TotalBytes = Math.Max(work.Size, _offset + work.Result.Length);
        _offset += work.Result.Length;
        if (work.Result.Length == 0)
        {
            _ended = true;
            Load.End();
            return;
        }

        Load.Feed(work.Result);
        ReadOn();
    }
}
