// Runs one CONFIG SET: sets the values, then applies them, and restores all of them if anything fails.
//
// Most options are read where they are used. What the node derives from others is updated before the reply (OptionChanges). Files and
// listeners are moved by the host, which reports in a later step whether that worked; until then the session waits.
using System;
using System.Collections.Generic;
using System.IO;
using Hexad.Access;
using Hexad.Clustering;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Engine;

internal sealed class ConfigChange(Node node, Session session, List<(string Name, OptionRow Row)> options)
{
    private const string AofStays = "The append-only file is in the current directory. First disable it: CONFIG SET appendonly no";
    private const string BusPortTooHigh = "The cluster bus port is 10000 above this port, which must therefore be 55535 or less";

    private readonly Node _node = node;
    private readonly List<string> _before = [];
    private bool _waits;

    /// <summary>The error that names the option.</summary>
    public static string Failed(string name, string reason) =>
        "ERR CONFIG SET failed (possibly related to argument '" + name + "') - " + reason;

    // The changed option that decides where the node listens, if there is one.
    private string? ListenerOption => Changed(OptionId.Port) ? "port" : Changed(OptionId.TlsPort) ? "tls-port"
        : Changed(OptionId.MetricsPort) ? "metrics-port" : Changed(OptionId.Bind) ? "bind"
        : Changed(OptionId.TlsCluster) ? "tls-cluster" : ClientPortOption;

    private string? ClientPortOption => Changed(OptionId.PrimaryPortPlain) ? "primary-port-plain"
        : Changed(OptionId.SentinelPort) ? "sentinel-port" : Changed(OptionId.SentinelPortTarget) ? "sentinel-port-target" : null;

    public void Run(List<string> texts)
    {
        foreach ((_, OptionRow row) in options) _before.Add(_node.State.Options.GetText(row));
        for (int i = 0; i < options.Count; i++)
        {
            string? error = _node.State.Options.Set(options[i].Row, texts[i]);
            if (error is null) continue;
            Restore();
            _node.Serving.Dispatcher.ReplyTo(session).Error(Failed(options[i].Name, error));
            return;
        }

        if (Contradiction() is { } contradiction) Refuse(contradiction);
        else if (_node.Facts?.Settings.Takes(session) == true && options.Exists(static o => o.Row.ChangesSharedSettings)) Share();
        else if (!Changed(OptionId.Directory)) TakeDump();
        else if (_node.State.IsDurableMember) Refuse(Failed("dir", "A member of a durable shard must find its files after a restart."));
        else if (_node.Cluster is { IsStarted: true, Routing.HoldsRecords: true })
            Refuse(Failed("dir", "A voter of a durable shard must find its records after a restart."));
        else if (_node.State.Options.AppendOnly && !Changed(OptionId.AppendOnly)) Refuse(Failed("dir", AofStays));
        else MoveFolder();
    }

    // The values are valid. This node takes them when the cluster has, as all others do.
    private void Share()
    {
        if (options.Find(static o => !o.Row.ChangesSharedSettings).Name is { } own)
        {
            Refuse(Failed(own, "Each node has its own value of this option. Set it in another call than the shared ones."));
            return;
        }

        List<(OptionRow, string)> values = options.ConvertAll(o => (o.Row, _node.State.Options.GetText(o.Row)));
        Restore();
        _node.Facts!.Settings.SetOptions(session, values);
    }

    private string? Contradiction()
    {
        if (Changed(OptionId.MaxClients) && _node.State.Host.Facts().MaxClients is var most && _node.State.Options.MaxClients > most)
            return Failed("maxclients", $"The operating system is not able to handle the specified number of clients, try with {most}");
        if (_node.Cluster is not null && BusGreeting.WhyUnprotected(_node.State.Options) is { } open) return Failed(options[0].Name, open);
        if (_node.Cluster is { BusPort: > ushort.MaxValue }) return Failed(ListenerOption ?? options[0].Name, BusPortTooHigh);
        string? changed = Changed(OptionId.MaxClients) ? "maxclients" : Changed(OptionId.MaxClientsReserved) ? "maxclients-reserved"
            : ClientPortOption;
        return changed is not null && _node.State.Options.Contradiction is { } fault ? Failed(changed, fault) : null;
    }

    private void MoveFolder()
    {
        string from = _before[options.FindIndex(o => o.Row.Id == OptionId.Directory)];
        string to = Path.GetFullPath(
            _node.State.Options.Directory, Path.IsPathFullyQualified(from) ? from : Path.GetFullPath(from, "/"));
        Wait();
        _node.State.Host.Submit(new FileWork
        {
            Worker = Worker.State,
            Verb = FileVerb.List,
            Path = to,
            WhenDone = work =>
            {
                if (((FileWork)work).Fault == FileFault.None)
                {
                    _node.State.Options.Directory = to;
                    TakeDump();
                    return;
                }

                Refuse(Failed("dir", ((FileWork)work).Error));
            },
        });
    }

    // With save points the node must have the lock of its dump file; without, another node may have it until this one saves.
    private void TakeDump()
    {
        string? name = Changed(OptionId.Directory) ? "dir"
            : Changed(OptionId.DumpFileName) ? "dbfilename"
            : Changed(OptionId.Save) ? "save" : null;
        if (name is null)
        {
            TakeAofFolder();
            return;
        }

        Wait();
        _node.Storage.Files.TakeDump(refusal =>
        {
            if (refusal is not null && _node.State.Options.Save.Rules.Length > 0) Refuse(Failed(name, refusal));
            else if (name == "dir" && _node.Cluster is { } cluster) TakeClusterConfig(cluster);
            else TakeAofFolder();
        });
    }

    private void TakeClusterConfig(ClusterModule cluster) => _node.Storage.Files.Take(cluster.ConfigPath, Worker.State, (fault, text) =>
    {
        if (fault != FileFault.None)
            Refuse(Failed("dir", fault == FileFault.Locked ? cluster.ConfigIsTaken(text) : text));
        else TakeAofFolder();
    });

    private void TakeAofFolder()
    {
        bool needsLog = _node.Serving.ChangeLog is not null || _node.State.IsStandby;
        if (Changed(OptionId.AppendOnly) && !_node.State.Options.AppendOnly && needsLog)
        {
            Refuse(Failed("appendonly", _node.State.IsStandby ? "A standby needs the append-only file"
                : "The append-only file is the log of changes. Switch that off first"));
            return;
        }

        if (!Changed(OptionId.AppendOnly) || !_node.State.Options.AppendOnly)
        {
            LoadCertificates();
            return;
        }

        Wait();
        _node.Storage.Aof.Prepare(fault =>
        {
            if (fault is null) LoadCertificates();
            else Refuse(Failed("appendonly", fault));
        });
    }

    private void Refuse(string error)
    {
        Restore();
        Conclude(error);
    }

    private void LoadCertificates()
    {
        // Files may have the same name and another content.
        if (options.Find(o => (o.Row.Updates & OptionUpdates.Tls) != 0 && (o.Row.Is(OptionTraits.Volatile) || Changed(o.Row.Id))) is
            not { Row: not null } option)
        {
            MoveListeners();
            return;
        }

        Wait();
        _node.Tls.Change(isUsable =>
        {
            if (isUsable) MoveListeners();
            else Refuse(Failed(option.Name, "Unable to update TLS configuration. Check server logs."));
        });
    }

    private void MoveListeners()
    {
        if (ListenerOption is not { } name)
        {
            Conclude(null);
            return;
        }

        string reason = name != "bind"
            ? "Unable to listen on this port. Check server logs."
            : "Failed to bind to specified addresses.";
        Wait();
        _node.Listeners.Move(opened =>
        {
            if (opened)
            {
                Conclude(null);
                return;
            }

            Restore();
            // Opens the old listeners and loads the old certificates again. The reply does not depend on whether that works.
            _node.Listeners.Move(_ => _node.Tls.Change(_ => Conclude(Failed(name, reason))));
        });
    }

    private void Wait()
    {
        _waits = true;
        session.Wait();
    }

    private void Conclude(string? error)
    {
        if (error is null)
        {
            OptionUpdates updates = OptionUpdates.None;
            foreach ((_, OptionRow row) in options)
            {
                updates |= row.Updates;
                if (_node.State.Options.WarningAbout(row) is { } warning) _node.State.Host.Log(LogLevel.Warning, warning);
            }

            if ((updates & OptionUpdates.Password) != 0)
                _node.State.Host.Log(LogLevel.Notice, AuditText.Of(AuditText.Set(UserTable.DefaultName), session));
            OptionChanges.Apply(_node, updates);
            if (Changed(OptionId.Directory))
            {
                if (!_node.State.Options.AppendOnly) _node.Storage.Aof.FolderMoved();
                _node.Cluster?.FolderMoved();
                _node.Durable?.Machine?.SaveAgain();
            }
        }

        _node.Storage.Persistence.ReleaseOldFiles();
        if (_waits) session.EndWait(reply => Write(reply, error));
        else Write(_node.Serving.Dispatcher.ReplyTo(session), error);
    }

    private static void Write(ReplyWriter reply, string? error)
    {
        if (error is null) reply.Ok();
        else reply.Error(error);
    }

    private bool Changed(OptionId id)
    {
        for (int i = 0; i < options.Count; i++)
        {
            if (options[i].Row.Id == id) return _node.State.Options.GetText(options[i].Row) != _before[i];
        }

        return false;
    }

    private void Restore()
    {
        for (int i = 0; i < options.Count; i++) _node.State.Options.Set(options[i].Row, _before[i]);
    }
}
