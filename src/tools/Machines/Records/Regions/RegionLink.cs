using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>A lasting connection to any machine of another region. Regions have the same login for their nodes.</summary>
internal sealed class RegionLink(MachineDirectory machine) : IDisposable
{
    private NodeSession? _session;

    /// <summary>The node of the last <see cref="Observe"/> that has succeeded.</summary>
    public NodeSession Session => _session ?? throw new InvalidOperationException("No node of the region has answered.");

    /// <summary>Why the last <see cref="Observe"/> has failed; null if it has not.</summary>
    public string? Silence { get; private set; }

    public long ObservedAtMs { get; private set; }

    /// <summary>
    /// Null if no machine answers. Reading committed facts passes over a node that is cut off, and brings the users of the one that answers
    /// up to date.
    /// </summary>
    public RegionView? Observe(KnownRegion region)
    {
        RegionView? view = null;
        foreach (Endpoint node in region.FirstNodes().OrderBy(node => node != _session?.Node))
        {
            if (node != _session?.Node) Dispose();
            view = Ask(region, _session ??= new NodeSession(machine, [node]));
            if (view is not null) break;
        }

        if (view is null) Dispose();
        ObservedAtMs = Ambient.NowMs;
        return view;
    }

    public void Dispose()
    {
        _session?.Dispose();
        _session = null;
    }

    private RegionView? Ask(KnownRegion region, NodeSession session)
    {
        try
        {
            Dictionary<string, string> entries = session.Facts.Read(KnownRegion.AllEntries);
            var view = new RegionView(region, session.Node, entries, new InfoFields(session.Call("INFO", "facts").Text));
            Silence = view.IsOfRegion ? null : $"{session.Node} is in another region now.";
            return view.IsOfRegion ? view : null;
        }
        catch (MachineException e)
        {
            Silence = e.Message;
            return null;
        }
    }
}
