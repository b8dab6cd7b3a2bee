using Hexad.Commands;
using Hexad.Keyspace;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>Checks the writes of a script that another server has propagated as text.</summary>
public interface IScriptScreen
{
    /// <summary>The error for a write that the script must not make, or null.</summary>
    string? Refuse(Database db, CommandRow row, in Arguments call);
}
