# Runs the next migration, and prints its name.
require "active_record"

ActiveRecord::Base.establish_connection(ENV.fetch("DATABASE_URL"))
ActiveRecord::Migration.verbose = false
all = ActiveRecord::MigrationContext.new(File.join(__dir__, "migrate"), ActiveRecord::SchemaMigration)
all.migrations.select { |m| m.version > all.current_version }.first(1).each do |m|
  all.migrate(m.version)
  puts m.name
end
