using Swarm.Model;

namespace Swarm.Store;

public sealed partial record StoreView
{
    /// <summary>
    /// The view that a transaction produces while it is being applied. The task table and its indexes are large and may
    /// receive hundreds of changes at once, so they are modified through builders instead of being copied for each
    /// change. Not thread-safe; discarded if the transaction fails.
    /// </summary>
    internal sealed class Editor(StoreView view)
    {
        private StoreView _view = view;
        private Table<SwarmTask>.Builder? _tasks;
        private IdsByKey.Editor? _byService;
        private IdsByKey.Editor? _byNode;

        internal IStoreObject? Find(TableKind table, string id) =>
            table == TableKind.Task && _tasks is not null ? _tasks.Find(id) : _view.Find(table, id);

        internal IStoreObject? FindByName(TableKind table, string name) =>
            table == TableKind.Task && _tasks is not null ? _tasks.FindByName(name) : _view.FindByName(table, name);

        /// <param name="old">The result of <see cref="Find"/> for the record's ID.</param>
        internal void Set(IStoreObject record, IStoreObject? old, string? name, byte[]? body)
        {
            if (record is SwarmTask task)
            {
                Begin();
                _tasks!.Set(new(task, name, body));
                Move(task.Id, old as SwarmTask, task);
            }
            else
            {
                _view = _view.With(record, name, body);
            }
        }

        internal void Remove(IStoreObject record)
        {
            if (record is SwarmTask task)
            {
                Begin();
                _tasks!.Remove(task.Id);
                Move(task.Id, task, null);
            }
            else
            {
                _view = _view.Without(record);
            }
        }

        internal StoreView Build(long index) =>
            _tasks is null
                ? _view with
                {
                    Index = index,
                }
                : _view with
                {
                    Index = index,
                    Tasks = _tasks.Build(),
                    ByService = _byService!.Build(),
                    ByNode = _byNode!.Build(),
                };

        private void Begin()
        {
            _tasks ??= new Table<SwarmTask>.Builder(_view.Tasks);
            _byService ??= new IdsByKey.Editor(_view.ByService);
            _byNode ??= new IdsByKey.Editor(_view.ByNode);
        }

        private void Move(string id, SwarmTask? from, SwarmTask? to)
        {
            _byService!.Move(id, from?.ServiceId, to?.ServiceId);
            _byNode!.Move(id, from?.NodeId, to?.NodeId);
        }
    }
}
