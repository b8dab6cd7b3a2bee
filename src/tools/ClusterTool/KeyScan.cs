using System;
using System.Linq;
using Hexad.Client;

namespace Hexad.ClusterTool;

/// <summary>Goes through the keys of the selected database of a node with SCAN.</summary>
public static class KeyScan
{
    /// <summary>Hands each page of keys to an action. False if that fails, or after an error, which is printed.</summary>
    public static bool Run(ClusterNode node, Func<byte[][], bool> take, params string[] filter)
    {
        string cursor = "0";
        do
        {
            if (!node.Ask(out Reply page, ["SCAN", cursor, "COUNT", "1000", .. filter]) || page.Elements is not [var next, var keys])
                return false;
            cursor = next.Text;
            if (!take([.. keys.Elements.Select(static key => key.Bytes)])) return false;
        }
        while (cursor != "0");

        return true;
    }
}
